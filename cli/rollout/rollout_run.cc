#include "cli/rollout/rollout_run.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/manifest_key.h"
#include "base/status_macros.h"
#include "cli/client/client.h"
#include "cli/mirror/offers.h"
#include "cli/report/rollout_report.h"
#include "cli/terminal/text.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

// A sync whose node has restarted or hangs reports again within this time.
constexpr absl::Duration kMissingPatience = absl::Seconds(15);
// A silent node must leave time to ask another.
constexpr absl::Duration kHostsCallTimeoutMax = absl::Seconds(10);

absl::StatusOr<std::unique_ptr<Client>> ConnectForHosts(Session session) {
  session.timeout = std::min(session.timeout, kHostsCallTimeoutMax);
  return ConnectAt(v1::LEVEL_QUORUM, session);
}

absl::StatusOr<v1::Rollout> ReadRollout(const std::string& prefix, Client& client) {
  SLIP_ASSIGN_OR_RETURN(v1::ListRolloutsResponse listed, client.ListRollouts(prefix));
  if (listed.rollouts().empty()) return absl::InternalError("the answer has no rollout");
  return std::move(*listed.mutable_rollouts(0));
}

}  // namespace

absl::Status JudgeRollout(const v1::Rollout& rollout, const RolloutGoal& goal, bool is_patient) {
  if (rollout.version() != goal.version)
    return absl::AbortedError("another version has taken its place");
  if (const std::string names = NameHosts(rollout, {v1::HOST_STATE_REFUSES}); !names.empty())
    return absl::FailedPreconditionError("the version is refused at " + names);
  if (const std::string names = NameHosts(rollout, {v1::HOST_STATE_BEHIND}); !names.empty())
    return absl::UnavailableError("the version does not run at " + names);
  if (absl::c_any_of(rollout.hosts(), [](const v1::FolderHost& host) { return host.awaited(); }))
    return absl::UnavailableError("a node has stopped or started, and edges may still reconnect");
  const absl::StatusCode code =
      is_patient ? absl::StatusCode::kUnavailable : absl::StatusCode::kFailedPrecondition;
  const std::string missing =
      NameHosts(rollout, {v1::HOST_STATE_SILENT, v1::HOST_STATE_UNREPORTED});
  if (NameHosts(rollout, {v1::HOST_STATE_RUNS}).empty()) {
    return {code, absl::StrCat("no connected host reports that it syncs ", Quote(goal.prefix),
                               "; is that their prefix?")};
  }
  // Even if they are allowed: such a host may be connected, and about to report.
  if (missing.empty() || (goal.allows_missing && !is_patient)) return absl::OkStatus();
  return {code, absl::StrCat("no sync reports at ", missing,
                             "; --allow-missing passes them over, "
                             "and slipctl rollout --forget retires one")};
}

absl::Status AwaitRolloutAtHosts(const RolloutGoal& goal, const Session& session,
                                 v1::Rollout& seen) {
  const absl::Duration deadline = node::SteadyNow() + session.timeout;
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Client> client, ConnectForHosts(session));
  const absl::Duration patience = std::min(kMissingPatience, session.timeout / 2);
  absl::Duration patient_until = node::SteadyNow() + patience;
  bool is_unanswered = false;
  return client->Retry({deadline, session.timeout}, [&]() -> absl::Status {
    // Hosts need time to report at another node.
    if (std::exchange(is_unanswered, true)) patient_until = node::SteadyNow() + patience;
    // For any digest, the node first catches up with a majority.
    SLIP_RETURN_IF_ERROR(
        client->RootOfPrefix(goal.prefix + base::kManifestPath, kHostsCallTimeoutMax).status());
    const std::string caught_up = client->endpoint();
    SLIP_ASSIGN_OR_RETURN(seen, ReadRollout(goal.prefix, *client));
    is_unanswered = false;
    if (client->endpoint() != caught_up) return absl::UnavailableError(caught_up + " has left");
    return JudgeRollout(seen, goal, node::SteadyNow() < patient_until);
  });
}

void WarnOfRefusals(const std::string& prefix, const Session& session) {
  const absl::StatusOr<std::unique_ptr<Client>> client = ConnectForHosts(session);
  if (!client.ok()) return;
  const std::string names =
      NameHosts(ReadRollout(prefix, **client).value_or(v1::Rollout()), {v1::HOST_STATE_REFUSES});
  if (names.empty()) return;
  session.error << "slipctl: warning: the version is refused at " << names
                << "; slipctl rollout says more\n";
}

}  // namespace slipstream::cli
