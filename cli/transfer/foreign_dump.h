// Knows the files of other stores that import does not read, so that none passes for a form that it
// does read, and the user learns what to do instead (docs/import.md). What is read: dialect.h.
#ifndef SLIPSTREAM_CLI_TRANSFER_FOREIGN_DUMP_H_
#define SLIPSTREAM_CLI_TRANSFER_FOREIGN_DUMP_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {

struct ForeignDump {
  std::string description;  // "the output of ...; import reads that of ..."
  bool is_sure = true;      // Else the file may as well be in a form that import reads.
};

// `head` begins with JSON.
std::optional<ForeignDump> RecognizeJsonDump(const TextHead& head);
// `lines` are the first of `head` that are not empty, at least one.
std::optional<ForeignDump> RecognizeTextDump(const TextHead& head,
                                             const std::vector<TextLine>& lines);
// `path` is that of the file, which holds no JSON. `lines` as above.
std::optional<ForeignDump> RecognizeYaml(absl::string_view path, std::vector<TextLine> lines);
// Goes by the name alone, so such a file may still hold settings that import reads.
std::optional<ForeignDump> RecognizeConfiguration(absl::string_view path);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_FOREIGN_DUMP_H_
