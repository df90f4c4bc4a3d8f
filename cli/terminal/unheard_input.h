// Finds what a user has said and CLI11 would drop without a word: a flag that is given twice, a
// flag that was taken for the value of another, a variable with a wrong name. What a flag may hold
// is for its command to check.
#ifndef SLIPSTREAM_CLI_TERMINAL_UNHEARD_INPUT_H_
#define SLIPSTREAM_CLI_TERMINAL_UNHEARD_INPUT_H_

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace CLI {
class App;
}  // namespace CLI

namespace slipstream::cli {

// A command line after CLI11 has parsed it.
struct ParsedLine {
  const CLI::App& program;  // Has the flags of all commands.
  const CLI::App& command;
  const std::vector<std::string>& words;  // As they were typed.
};

// A usage error if the command would do something else than its line says.
absl::Status CheckAllIsHeard(const ParsedLine& line);

// Returns a sentence for each thing that does not count and is no error. One is a flag of all
// commands that is given twice: a wrapper may set it, and its caller override it. Another is a
// variable of `environment`, each NAME=VALUE, that looks as if it stood for a flag.
std::vector<std::string> NoteUnheard(const ParsedLine& line,
                                     const std::vector<std::string>& environment);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_UNHEARD_INPUT_H_
