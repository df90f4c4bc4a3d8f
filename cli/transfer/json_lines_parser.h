// JsonLinesParser: an object a line, in the shape of `slipctl export`, `scan -o json` and
// `get -o json` (docs/import.md).
#ifndef SLIPSTREAM_CLI_TRANSFER_JSON_LINES_PARSER_H_
#define SLIPSTREAM_CLI_TRANSFER_JSON_LINES_PARSER_H_

#include "absl/status/statusor.h"
#include "cli/transfer/json_cursor.h"
#include "cli/transfer/json_entry.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_parser.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {

// Not thread-safe.
class JsonLinesParser : public PairParser {
 public:
  explicit JsonLinesParser(ImportMode mode, const ColumnChoice& columns = {})
      : entry_(ImportFormat::kJsonLines, mode, columns) {}

  absl::StatusOr<Outcome> Take(const TextLine& line, Pair& pair) override;

 private:
  JsonEntry entry_;
  JsonMembers members_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_JSON_LINES_PARSER_H_
