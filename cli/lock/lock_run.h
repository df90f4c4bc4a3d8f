// One run of slipctl lock: it waits for the lock, renews it while the command runs, and releases
// it. What users may rely on: docs/slipctl.md.
#ifndef SLIPSTREAM_CLI_LOCK_LOCK_RUN_H_
#define SLIPSTREAM_CLI_LOCK_LOCK_RUN_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

struct LockOptions {
  std::string name;
  absl::Duration ttl;
  absl::Duration wait = absl::InfiniteDuration();  // For another holder; may be 0.
  absl::Duration linger;                           // For the command's output, after its end.
  std::vector<std::string> command;                // Not empty.
};

// Returns the command's exit code; or kLockLost, or kError in place of 0 if its output was cut. If
// SIGHUP, SIGINT or SIGTERM has ended the command, it ends this process too. Without the lock:
// ABORTED if there was to be no wait, DEADLINE_EXCEEDED after the wait, or the error of the last
// call. This process must not have threads yet.
absl::StatusOr<ExitCode> RunUnderLock(const LockOptions& options, Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_LOCK_LOCK_RUN_H_
