// EnvParser: the NAME=VALUE lines of a .env file (docs/import.md). Nothing is expanded or run.
#ifndef SLIPSTREAM_CLI_TRANSFER_ENV_PARSER_H_
#define SLIPSTREAM_CLI_TRANSFER_ENV_PARSER_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_parser.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {

// Not thread-safe.
class EnvParser : public PairParser {
 public:
  absl::StatusOr<Outcome> Take(const TextLine& line, Pair& pair) override;
  std::string Remark() const override;

 private:
  // Takes a line of a value in quotes, or its first line from behind the opening quote.
  absl::StatusOr<Outcome> TakeQuoted(absl::string_view text, Pair& pair);
  // Notes that other programs read the line in another way, which `how` explains.
  void Doubt(absl::string_view how);

  uint64_t line_number_ = 0;
  std::map<absl::string_view, uint64_t> doubts_;  // The first line of each.
  char quote_ = '\0';                             // The one that is open.
  std::string key_;
  std::string value_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_ENV_PARSER_H_
