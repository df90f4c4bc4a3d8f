// Waits for a mirror by looking at it again and again.
#ifndef SLIPSTREAM_CLI_MIRROR_POLL_H_
#define SLIPSTREAM_CLI_MIRROR_POLL_H_

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// Repeats `look` while it finds something unavailable. `deadline` is of the steady clock.
absl::Status Poll(absl::Duration deadline, const Session& session,
                  absl::FunctionRef<absl::Status()> look);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MIRROR_POLL_H_
