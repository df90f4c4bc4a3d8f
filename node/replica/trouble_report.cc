// ReportTroubles of epoch_report.h: the members' clocks, disks, damage, certificates and links.
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gossip/clock_check.h"
#include "gossip/condition.h"
#include "gossip/contact.h"
#include "node/replica/epoch_report.h"
#include "node/replica/own_conditions.h"

namespace slipstream::node {
namespace {

void Tell(const gossip::Condition& condition, EpochView& view) {
  using Urgency = gossip::ConditionTraits::Urgency;
  const Urgency urgency = TraitsOf(condition.kind).urgency;
  if (urgency == Urgency::kNone) return;
  (urgency == Urgency::kTask ? view.problems : view.remarks).push_back(Describe(condition));
}

// Adds those conditions of a peer that take this node's clock to see.
void AddDatedConditions(const gossip::Troubles& troubles, const ProtocolState& state,
                        absl::Time wall, MemberState& member) {
  // If this node's clock is the wrong one, the others are right.
  const absl::Duration ahead = member.clock_ahead.value_or(absl::ZeroDuration());
  const absl::Duration error = absl::AbsDuration(ahead + state.clock.error());
  if (absl::AbsDuration(ahead) > gossip::kClockErrorMax && error > gossip::kClockErrorMax) {
    member.conditions.push_back(
        {gossip::Condition::Kind::kClockOff, gossip::DistanceInWords(ahead)});
  }
  if (troubles.certificate_ends_at_ms == 0) return;
  member.conditions.push_back(CertificateEnd(
      absl::FromUnixMillis(static_cast<int64_t>(troubles.certificate_ends_at_ms)), wall));
}

}  // namespace

void ReportTroubles(const ProtocolState& state, const Pusher& pusher, absl::Time wall,
                    ClusterView& view) {
  if (const uint64_t count = state.store.clock_trust().given_up_count(); count != 0) {
    view.epoch.remarks.push_back(
        absl::StrCat("a clock was ahead, so ", count,
                     " values were dropped before their time, and no member has them; their keys "
                     "count as expired"));
  }
  // No list of members shows an address of --join, which may run too old a version.
  for (const gossip::Member& each : state.members().all()) {
    if (IsSeated(each.role) || !absl::IsInvalidArgument(each.error)) continue;
    view.epoch.problems.push_back(
        absl::StrCat("nothing is exchanged with ", each.endpoint, ": ", each.error.message()));
  }
  for (MemberState& each : view.members) {
    const gossip::Member* const member = state.members().At(each.endpoint);
    if (each.self || each.member_name.empty() || member == nullptr) continue;
    const gossip::PeerMarks::Peer* const peer = state.peer_marks.Find(*member);
    if (peer != nullptr) AddDatedConditions(peer->heartbeat.progress.troubles, state, wall, each);
    for (gossip::Condition& condition : each.conditions) {
      condition.member = each.member_name;
      Tell(condition, view.epoch);
    }
    if (peer == nullptr) continue;
    if (const uint64_t bytes = pusher.LongBacklogBytes(member->node_id()); bytes != 0) {
      view.epoch.remarks.push_back(
          absl::StrCat("the link to ", each.member_name,
                       " is too slow for what is written here, or that node is; it is ",
                       bytes >> 10, " KiB behind, and those who write most wait for it"));
    }
  }
}

}  // namespace slipstream::node
