#include "cli/client/behind.h"

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/text.h"
#include "gossip/marks/level.h"

namespace slipstream::cli {

bool IsRefusalOfLack(const absl::Status& status) {
  const std::string reason = base::ReasonOf(status);
  return reason == gossip::kReasonNodeStale || reason == base::kReasonMirrorIncomplete ||
         reason == base::kReasonRecordDamaged;
}

absl::Status WithAllowBehindHint(const absl::Status& status) {
  return WithMessage(status, absl::StrCat(status.message(),
                                          "\nName another member with --endpoint, or go by what "
                                          "this one can read with --allow-behind"));
}

std::string DescribeLack(absl::string_view endpoint, const v1::Incomplete& incomplete) {
  return absl::StrCat(incomplete.keys_missing() ? "keys are" : "writes may be", " missing; ",
                      endpoint, " says: ", Escape(incomplete.message()));
}

absl::Status LackError(absl::string_view endpoint, const v1::Incomplete& incomplete) {
  const std::string message = DescribeLack(endpoint, incomplete);
  return incomplete.cause() == v1::Incomplete::CAUSE_DAMAGE
             ? base::WithReason(absl::DataLossError(message), base::kReasonRecordDamaged)
             : base::WithReason(absl::UnavailableError(message), gossip::kReasonNodeStale);
}

}  // namespace slipstream::cli
