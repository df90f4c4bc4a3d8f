#include "cli/transfer/line_source.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {

absl::StatusOr<bool> LineSource::Next(Pair& pair) {
  using Outcome = PairParser::Outcome;
  Outcome outcome = Outcome::kNothing;
  while (outcome != Outcome::kPair) {
    TextLine line;
    SLIP_ASSIGN_OR_RETURN(const bool more, lines_->Next(line));
    if (outcome == Outcome::kNothing) {
      if (!more) return false;
      line_ = line.number;
    }
    SLIP_ASSIGN_OR_RETURN(outcome, more ? parser_->Take(line, pair) : parser_->Finish(pair));
  }
  return true;
}

std::string LineSource::DescribePlace() const { return absl::StrCat("line ", FormatCount(line_)); }

void LineSource::AddRemarks(std::vector<std::string>& remarks) const {
  if (std::string remark = parser_->Remark(); !remark.empty()) remarks.push_back(std::move(remark));
}

}  // namespace slipstream::cli
