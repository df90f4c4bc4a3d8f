#include "cli/mirror/confirm.h"

#include "cli/terminal/exit_code.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {

absl::Status Confirm(absl::string_view consequence, Consent consent, Session& session) {
  if (consent == Consent::kGiven) return absl::OkStatus();
  session.error << Wrap(consequence);
  if (!CanAsk())
    return UsageError("nothing was changed: there is no terminal to ask at; add --yes");
  if (IsAnsweredYes("Go on?", session.in, session.error)) return absl::OkStatus();
  return absl::CancelledError("nothing was changed");
}

}  // namespace slipstream::cli
