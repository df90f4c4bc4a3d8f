#include "node/redis/standing.h"

#include <memory>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "gossip/members/phase.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::Duration kStandingLife = absl::Milliseconds(50);

bool MayHaveMore(const MemberState& member) {
  // A node that starts does not know the phases at first, and its admission begins a new epoch.
  const bool may_be_ready = member.phase == MemberPhase::kReady ||
                            member.phase == MemberPhase::kUnknown ||
                            member.phase == MemberPhase::kTransferring;
  // A member that has agreed with this node may be waiting for the same third one.
  return OffersPort(member) && may_be_ready && !member.last_agreed_at.has_value();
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

gossip::Fitness Standing::FitnessAt(const Service& service, absl::Time now) {
  gossip::Fitness fitness = service.replica->FitnessAt(now);
  Complete(service, fitness);
  if (const absl::Status own = check_certificate ? check_certificate(now) : absl::OkStatus();
      !own.ok() && service.replica->has_peers()) {
    fitness.conditions.push_back(
        {gossip::Condition::Kind::kCertificateInvalid, "its certificate does not count"});
  }
  return fitness;
}

void Standing::Complete(const Service& service, gossip::Fitness& fitness) {
  using Kind = gossip::Condition::Kind;
  const bool is_behind = !is_in_group && absence.Look(service, steady_now());
  const std::shared_ptr<const ClusterView> cluster = service.replica->view();
  // Redis clients need only one node, which may be a non-voter, but must have a port.
  fitness.relieved.Set(gossip::Duty::kTakePinnedClients,
                       !is_in_group && absl::c_any_of(cluster->members, CanTakeOver));
  if (!service.replica->has_peers()) return;
  const bool is_arriving = !cluster->awaited.empty();
  if (is_arriving && !ReachesMember(*cluster)) {
    fitness.conditions.push_back({Kind::kLookingForPeers});
  } else if (is_behind ||
             (is_arriving && !is_in_group && absl::c_any_of(cluster->members, MayHaveMore))) {
    fitness.conditions.push_back({Kind::kCatchingUp});
  }
}

}  // namespace slipstream::node::redis
