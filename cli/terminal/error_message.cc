#include "cli/terminal/error_message.h"

#include <string>

#include "base/error_reason.h"

namespace slipstream::cli {

absl::Status WithMessage(const absl::Status& status, absl::string_view message) {
  const absl::Status told(status.code(), message);
  const std::string reason = base::ReasonOf(status);
  return reason.empty() ? told : base::WithReason(told, reason);
}

absl::Status OfThisMachine(const absl::Status& status) {
  if (!absl::IsUnavailable(status)) return status;
  return base::WithReason(absl::UnknownError(status.message()), base::ReasonOf(status));
}

}  // namespace slipstream::cli
