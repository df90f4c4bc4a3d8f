#include "cli/terminal/error_message.h"

#include <string>

#include "absl/strings/cord.h"
#include "base/error_reason.h"

namespace slipstream::cli {

constexpr absl::string_view kCallPayload = "slipstream.cli/call";

absl::Status MarkAsOfCall(absl::Status status) {
  status.SetPayload(kCallPayload, absl::Cord());
  return status;
}

bool IsOfCall(const absl::Status& status) { return status.GetPayload(kCallPayload).has_value(); }

absl::Status WithMessage(const absl::Status& status, absl::string_view message) {
  absl::Status told(status.code(), message);
  if (IsOfCall(status)) told = MarkAsOfCall(told);
  const std::string reason = base::ReasonOf(status);
  return reason.empty() ? told : base::WithReason(told, reason);
}

absl::Status OfThisMachine(const absl::Status& status) {
  if (!absl::IsUnavailable(status)) return status;
  return base::WithReason(absl::UnknownError(status.message()), base::ReasonOf(status));
}

}  // namespace slipstream::cli
