// LineSource: the pairs that a PairParser finds in the lines of a file.
#ifndef SLIPSTREAM_CLI_TRANSFER_LINE_SOURCE_H_
#define SLIPSTREAM_CLI_TRANSFER_LINE_SOURCE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/transfer/pair.h"
#include "cli/transfer/pair_parser.h"
#include "cli/transfer/pair_source.h"
#include "cli/transfer/text/text_lines.h"

namespace slipstream::cli {

// Not thread-safe.
class LineSource : public PairSource {
 public:
  LineSource(std::unique_ptr<TextLines> lines, std::unique_ptr<PairParser> parser)
      : lines_(std::move(lines)), parser_(std::move(parser)) {}

  absl::StatusOr<bool> Next(Pair& pair) override;
  uint64_t place() const override { return line_; }
  uint64_t next_place() const override { return lines_->line_count() + 1; }
  std::string DescribePlace() const override;
  void AddRemarks(std::vector<std::string>& remarks) const override;

 private:
  std::unique_ptr<TextLines> lines_;
  std::unique_ptr<PairParser> parser_;
  uint64_t line_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TRANSFER_LINE_SOURCE_H_
