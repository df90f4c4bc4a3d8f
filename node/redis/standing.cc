#include "node/redis/standing.h"

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gossip/members/phase.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::Duration kStandingLife = absl::Milliseconds(50);

// The checks of /readyz that leave the port able to answer. Returns nothing if all pass.
absl::string_view WhyUnready(Replica& replica, const ClusterView& cluster, absl::Time now) {
  if (!replica.engine().status().ok()) return "its storage has a fault";
  if (replica.stands_aside()) return "its disk is full or slow";
  if (!replica.CheckClock(now).ok()) return "its clock is wrong";
  return cluster.awaited.empty() ? "" : "it is catching up";
}

bool CanTakeOver(const MemberState& member) {
  return !member.self && member.reachable && member.phase == MemberPhase::kReady &&
         member.disk == gossip::DiskState::kSound && member.summary.has_value() &&
         member.summary->redis_rules_crc != 0;
}

absl::Status NotReadyError(absl::string_view why) {
  return Refusal(absl::StrCat("LOADING this node is not ready, as ", why));
}

}  // namespace

absl::Status Standing::Check(const Service& service, absl::Time now) {
  Replica& replica = *service.replica;
  if (replica.store().floors().is_stale()) return gossip::StaleError();
  if (absl::AbsDuration(now - passed_at) < kStandingLife || !replica.has_peers())
    return absl::OkStatus();
  // Then it cannot ask whether another member is ready.
  if (check_certificate && !check_certificate(now).ok())
    return NotReadyError("its certificate does not count");
  const std::shared_ptr<const ClusterView> cluster = replica.view();
  const absl::string_view why = WhyUnready(replica, *cluster, now);
  if (!why.empty() && std::any_of(cluster->members.begin(), cluster->members.end(), CanTakeOver))
    return NotReadyError(why);
  passed_at = now;
  return absl::OkStatus();
}

}  // namespace slipstream::node::redis
