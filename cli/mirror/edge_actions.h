// What slipctl does at an edge: it proves that the mirrors agree with the hub, and resumes them.
#ifndef SLIPSTREAM_CLI_MIRROR_EDGE_ACTIONS_H_
#define SLIPSTREAM_CLI_MIRROR_EDGE_ACTIONS_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/client/client.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/question.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// `root --prefix`: prints the node's root of `prefix`, and the hub's if the node mirrors it.
absl::StatusOr<ExitCode> ShowRootOfPrefix(const std::string& prefix, Session& session);

// `wait --mirrored`: waits until each mirror that overlaps `prefix` has had the same root as the
// hub. `deadline` is of the steady clock.
absl::StatusOr<ExitCode> AwaitMirrors(const std::string& prefix, absl::Duration deadline,
                                      Client& client, Session& session);

// Asks first if resuming deletes keys. Waits until the mirror has caught up. Without a prefix in
// `request` it takes the one mirror that is stopped.
absl::StatusOr<ExitCode> ResumeMirror(v1::ResumeMirrorRequest request, Consent consent,
                                      Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MIRROR_EDGE_ACTIONS_H_
