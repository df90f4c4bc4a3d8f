// What a shell offers at the TAB key, read off the definitions of the commands. The scripts in
// deploy/completion ask for it with `slipctl __complete WORD...`, and know no command themselves.
#ifndef SLIPSTREAM_CLI_TERMINAL_COMPLETION_H_
#define SLIPSTREAM_CLI_TERMINAL_COMPLETION_H_

#include <string>

#include "CLI/App.hpp"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace slipstream::cli {

inline constexpr absl::string_view kCompleteCommand = "__complete";

// Returns all that may stand in the place of the last of `words`, which is being typed; of
// "--flag=...", in the place of the value. The shell picks what begins like it.
//
// Each line is a word, perhaps with a TAB and what it means. The line ":files" stands for all
// paths. Values are known where their help lists them, as in "tsv, csv or jsonl (default tsv)".
std::string Completions(const CLI::App& program, absl::Span<const std::string> words);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_COMPLETION_H_
