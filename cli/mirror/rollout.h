// `wait --mirrored --prefix` at a hub: the gate of a rollout.
#ifndef SLIPSTREAM_CLI_MIRROR_ROLLOUT_H_
#define SLIPSTREAM_CLI_MIRROR_ROLLOUT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/client/client.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/json.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// By their labels.
struct RolloutEdges {
  std::vector<std::string> confirmed, behind, stopped, awaited, away, unchecked, ungranted;
};

// Waits until the hub has seen each connected edge agree on `prefix` as it is now, and names the
// other edges. At an edge that mirrors the prefix it is AwaitMirrors. `deadline` is of the steady
// clock.
absl::StatusOr<ExitCode> AwaitRollout(const std::string& prefix, absl::Duration deadline,
                                      Client& client, Session& session);

// The hub's half of that, which prints nothing.
absl::StatusOr<RolloutEdges> AwaitEdgesAtHub(const std::string& prefix, absl::Duration deadline,
                                             const Session& session);

std::string RolloutText(const std::string& prefix, const RolloutEdges& edges);
Json RolloutJson(const RolloutEdges& edges);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MIRROR_ROLLOUT_H_
