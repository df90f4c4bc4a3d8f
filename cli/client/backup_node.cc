#include "cli/client/backup_node.h"

#include <algorithm>
#include <set>
#include <vector>

#include "CLI/App.hpp"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/client/classify.h"
#include "cli/terminal/error_message.h"
#include "cli/terminal/text.h"
#include "gossip/marks/level.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

using node::IfBehind;

// Members that were started together are recovering until they have met.
constexpr absl::Duration kPatience = absl::Seconds(2);
constexpr absl::Duration kPause = absl::Milliseconds(200);

struct Refusal {
  std::string endpoint;
  absl::Status status;
};

bool IsRefusal(const absl::Status& status) {
  const std::string reason = base::ReasonOf(status);
  return reason == node::kReasonNodeBehind || reason == gossip::kReasonNodeStale;
}

const Refusal* Find(const std::vector<Refusal>& refusals, const std::string& endpoint) {
  const auto found = std::find_if(refusals.begin(), refusals.end(),
                                  [&](const Refusal& each) { return each.endpoint == endpoint; });
  return found == refusals.end() ? nullptr : &*found;
}

// Asks each endpoint that can be reached once, and adds those that are behind to `refusals`.
// Returns the last answer.
absl::Status AskEach(Client& client, AskForBackup ask, std::vector<Refusal>& refusals) {
  for (std::set<std::string> asked;;) {
    absl::Status status = ask(IfBehind::kRefuse);
    if (!Classify(status).try_next || !asked.insert(client.endpoint()).second) return status;
    if (IsRefusal(status)) refusals.push_back({client.endpoint(), status});
    if (!client.MoveOn().ok() || asked.contains(client.endpoint())) return status;
  }
}

absl::Status AllRefuse(const std::vector<Refusal>& refusals) {
  std::string text = "no backup was made, as it could lack keys or hold deleted ones\n";
  for (const Refusal& each : refusals) {
    absl::StrAppend(&text, "  ", each.endpoint, ": ", each.status.message(), "\n");
  }
  absl::StrAppend(&text,
                  "Try again later, name another member with --endpoint, or take the data as it "
                  "is with --allow-behind");
  return WithMessage(refusals.front().status, text);
}

}  // namespace

void AllowBehindFlag::AddTo(CLI::App& command) {
  command.add_flag("--allow-behind", is_given_,
                   "If all endpoints lag or lack keys, accept stale\n"
                   "or partial data and exit with 0");
}

absl::Status AskNodesForBackup(Client& client, const Session& session, IfBehind if_behind,
                               AskForBackup ask) {
  const absl::Duration end = node::SteadyNow() + std::min(kPatience, session.timeout);
  std::vector<Refusal> refusals;
  while (true) {
    absl::Status status = AskEach(client, ask, refusals);
    if (!IsRefusal(status)) {
      for (const Refusal& each : refusals) {
        session.error << "slipctl: passed over " << each.endpoint << ": " << each.status.message()
                      << "\n";
      }
      return status;
    }
    if (node::SteadyNow() >= end) break;
    refusals.clear();
    absl::SleepFor(kPause);
  }
  if (if_behind == IfBehind::kRefuse) return AllRefuse(refusals);
  if (const Refusal* const refusal = Find(refusals, client.endpoint())) {
    session.error << "slipctl: warning: the backup may lack keys or hold deleted ones; "
                  << refusal->endpoint << " says: " << refusal->status.message() << "\n";
  }
  return ask(IfBehind::kAllow);
}

absl::StatusOr<v1::StatusResponse> MoveToNodeForBackup(Client& client, const Session& session,
                                                       IfBehind if_behind) {
  v1::StatusResponse node_status;
  const auto ask = [&](IfBehind asked) -> absl::Status {
    SLIP_ASSIGN_OR_RETURN(node_status, client.Status());
    const std::string& problem = node_status.backup().problem();
    if (problem.empty() || asked == IfBehind::kAllow) return absl::OkStatus();
    const bool is_stale = node_status.epoch().phase() == v1::MEMBER_PHASE_STALE;
    return base::WithReason(absl::UnavailableError(Escape(problem)),
                            is_stale ? gossip::kReasonNodeStale : node::kReasonNodeBehind);
  };
  SLIP_RETURN_IF_ERROR(AskNodesForBackup(client, session, if_behind, ask));
  return node_status;
}

}  // namespace slipstream::cli
