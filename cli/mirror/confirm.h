// Asks before a resume does what cannot be taken back.
#ifndef SLIPSTREAM_CLI_MIRROR_CONFIRM_H_
#define SLIPSTREAM_CLI_MIRROR_CONFIRM_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "cli/terminal/question.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// Shows `consequence`, and returns OK if the resume is to go on.
absl::Status Confirm(absl::string_view consequence, Consent consent, Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MIRROR_CONFIRM_H_
