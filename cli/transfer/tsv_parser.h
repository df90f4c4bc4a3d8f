// TsvParser: KEY<TAB>VALUE lines, or a key a line to delete. Nothing is unescaped or trimmed.
#ifndef SLIPSTREAM_CLI_TRANSFER_TSV_PARSER_H_
#define SLIPSTREAM_CLI_TRANSFER_TSV_PARSER_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_parser.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {

struct TsvOptions {
  ImportMode mode = ImportMode::kPut;
  // Refuses what another form could have written, or what lost its shape on the way here: a second
  // TAB, quotes as spreadsheets set them. Else the first TAB ends the key, and quotes are data.
  bool refuses_doubt = true;
  // A '\r' before the line's end is data. Else all lines end with "\r\n", or none.
  bool keeps_cr = false;
};

// Not thread-safe.
class TsvParser : public PairParser {
 public:
  explicit TsvParser(const TsvOptions& options) : options_(options) {}

  absl::StatusOr<Outcome> Take(const TextLine& line, Pair& pair) override;

 private:
  enum class LineEnd { kUnknown, kLf, kCrLf };

  // Takes the '\r' of the line's end from `text`.
  absl::Status StripLineEnd(const TextLine& line, absl::string_view& text);

  TsvOptions options_;
  LineEnd line_end_ = LineEnd::kUnknown;  // Of the first line that is not empty.
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_TSV_PARSER_H_
