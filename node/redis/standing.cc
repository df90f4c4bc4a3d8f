#include "node/redis/standing.h"

#include <memory>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "gossip/members/phase.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::Duration kStandingLife = absl::Milliseconds(50);

bool IsOtherInReach(const MemberState& member) { return !member.self && member.reachable; }

// Whether `member` could serve this node's Redis clients.
bool CanTakeOver(const MemberState& member) {
  return IsOtherInReach(member) && member.summary->redis_rules_crc != 0 &&
         member.phase == MemberPhase::kReady &&
         gossip::CanRelieve(member.conditions, gossip::Duty::kTakePinnedClients);
}

}  // namespace

absl::Status Standing::Check(const Service& service, absl::Time now) {
  if (service.replica->store().floors().is_stale()) return gossip::StaleError();
  if (absl::AbsDuration(now - absl::FromUnixMillis(passed_at_ms)) < kStandingLife)
    return absl::OkStatus();
  const gossip::Fitness fitness = FitnessAt(service, now);
  if (const gossip::Condition* const why = fitness.Obstacle(gossip::Duty::kTakePinnedClients))
    return Refusal(absl::StrCat("LOADING ", Describe(*why)));
  passed_at_ms = absl::ToUnixMillis(now);
  return absl::OkStatus();
}

gossip::Fitness Standing::FitnessAt(const Service& service, absl::Time now) const {
  gossip::Fitness fitness = service.replica->FitnessAt(now);
  Complete(service, fitness);
  if (const absl::Status own = check_certificate ? check_certificate(now) : absl::OkStatus();
      !own.ok() && service.replica->has_peers()) {
    fitness.conditions.push_back(
        {gossip::Condition::Kind::kCertificateInvalid, "its certificate does not count"});
  }
  return fitness;
}

void Standing::Complete(const Service& service, gossip::Fitness& fitness) const {
  const std::shared_ptr<const ClusterView> cluster = service.replica->view();
  // Redis clients need only one node, which may be a non-voter, but must have a port.
  fitness.relieved.Set(gossip::Duty::kTakePinnedClients,
                       !is_in_group && absl::c_any_of(cluster->members, CanTakeOver));
  if (service.replica->has_peers() && !cluster->awaited.empty() &&
      absl::c_none_of(cluster->members, IsOtherInReach))
    fitness.conditions.push_back({gossip::Condition::Kind::kLookingForPeers});
}

}  // namespace slipstream::node::redis
