// PropertiesParser: a .properties file, as java.util.Properties reads it (docs/import.md).
#ifndef SLIPSTREAM_CLI_TRANSFER_PROPERTIES_PARSER_H_
#define SLIPSTREAM_CLI_TRANSFER_PROPERTIES_PARSER_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_parser.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {

// Not thread-safe.
class PropertiesParser : public PairParser {
 public:
  enum class Text {
    kDecoded,
    kUtf8OrLatin1,  // Java has written both, and neither says so.
  };

  explicit PropertiesParser(Text text) : text_(text) {}

  absl::StatusOr<Outcome> Take(const TextLine& line, Pair& pair) override;
  absl::StatusOr<Outcome> Finish(Pair& pair) override;
  std::string Remark() const override;

 private:
  Text text_;
  std::string joined_;  // The lines of the pair so far, without the backslashes that join them.
  std::string key_;
  std::string value_;
  uint64_t latin1_count_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_PROPERTIES_PARSER_H_
