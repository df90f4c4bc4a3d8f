#include "node/replica/read_sources.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "gossip/condition.h"
#include "gossip/contact.h"
#include "gossip/marks/arrival.h"
#include "gossip/marks/debt.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/told_conditions.h"
#include "gossip/members/phase.h"
#include "gossip/members/transfer.h"
#include "gossip/peer_table.h"
#include "node/replica/cluster_view.h"
#include "node/replica/protocol_state.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

using Members = std::vector<const gossip::Member*>;

// With two, a member that has just fallen silent holds no read up.
constexpr size_t kReadSourcesMin = 2;
// After a start or a meeting, the last peer of a new cluster may come within this time.
constexpr absl::Duration kFoundingTime = absl::Seconds(2);

// Whether the node may lack keys that its cluster has long had, or hold some that were deleted.
bool IsFillingOrStale(const ProtocolState& state) {
  const bool is_new = state.phase == gossip::Phase::kOutside && !state.own.was_member;
  return is_new || IsBlank(state) || state.own.is_stale || !state.store.ledger().votes() ||
         state.store.lacks_records();
}

// A stale directory that nobody has added may be here by mistake, so no repair changes it.
bool MayBeRepaired(const ProtocolState& state) {
  const storage::Engine& engine = state.store.engine();
  return !state.own.is_stale || engine.recovery_report().created ||
         state.epoch.SeatOf(engine.node_id()) != nullptr;
}

// Whether a member is ready, or only passes through a new epoch. All members do that just when a
// filling node is admitted.
bool IsIntact(const gossip::EpochProgress& progress) {
  return progress.was_ready && !progress.is_recovering && !progress.is_stale &&
         !progress.is_pooled &&
         !gossip::Fitness{ConditionsOf(progress)}.Has(gossip::Condition::Kind::kLostRecords);
}

bool IsReadSource(const gossip::PeerMarks::Peer& peer, const ProtocolState& state) {
  const gossip::EpochProgress theirs = gossip::Believed(state.peer_marks, peer);
  return MayBeRepaired(state) && IsIntact(theirs) && theirs.cluster_id == state.own.cluster_id &&
         !state.peer_marks.IsDisputed(peer.heartbeat.node_id) &&
         (!state.own.is_stale || theirs.floor.hlc >= state.own.floor.hlc);
}

// Whether the node has yet to take its place beside a peer that is intact.
bool ExpectsReadSource(const ProtocolState& state) {
  if (state.epoch.number != 0 && state.phase != gossip::Phase::kRecovering) return false;
  const auto& peers = state.peer_marks.present();
  return std::any_of(peers.begin(), peers.end(),
                     [](const auto& each) { return IsIntact(each.second.heartbeat.progress); }) ||
         std::any_of(state.outsiders.begin(), state.outsiders.end(),
                     [](const auto& each) { return IsIntact(each.second.progress); });
}

bool IsAboutToFound(const ProtocolState& state, absl::Time now) {
  if (now < state.last_meeting + kFoundingTime) return true;
  const auto is_reachable = [](const gossip::Member* member) { return member->is_reachable(); };
  return TakesPart(state.phase) && std::ranges::all_of(state.members().others(), is_reachable);
}

// Non-voters are asked only if no voter can be, as nothing keeps them from lagging.
Members FindIntact(const ProtocolState& state) {
  Members members;
  for (const gossip::Member* const member : state.members().others()) {
    const gossip::PeerMarks::Peer* const peer = state.peer_marks.Find(*member);
    if (peer != nullptr && IsSeated(member->role) && IsReadSource(*peer, state))
      members.push_back(member);
  }
  const auto is_voter = [](const auto* member) {
    return member->role == gossip::MemberRole::kVoter;
  };
  if (std::ranges::any_of(members, is_voter)) std::erase_if(members, std::not_fn(is_voter));
  return members;
}

// Asks the nearest of `members`, and each further one that has writes which those lack.
void Choose(Members members, const ProtocolState& state, ReadSources& sources) {
  std::ranges::stable_sort(members, {}, &gossip::Member::round_trip);
  const std::vector<gossip::MemberWrites>& all_owed = state.debt.owed();
  for (const gossip::Member* const member : members) {
    const auto owed =
        std::ranges::find(all_owed, member->node_id(), &gossip::MemberWrites::node_id);
    const auto stands_in = [&](const ReadSources::Peer& other) {
      return owed == all_owed.end() || state.store.ledger().Implies(other.marks, owed->writes);
    };
    if (owed != all_owed.end()) sources.owed.push_back(*owed);
    if (sources.peers.size() >= kReadSourcesMin && std::ranges::any_of(sources.peers, stands_in))
      continue;
    const gossip::PeerMarks::Peer& peer = *state.peer_marks.Find(*member);
    sources.peers.push_back({member->endpoint, peer.heartbeat.actor, peer.marks});
  }
}

}  // namespace

bool IsBlank(const ProtocolState& state) {
  const std::shared_ptr<const MembersFile> file = state.store.members().saved();
  // Its clients have had no other keys than these.
  if (HasOwnKeys(state) && !file->is_merging) return false;
  // A node that has run alone without keys is ready, until its flags name a cluster.
  return file->is_blank ||
         (state.phase == gossip::Phase::kOutside && file->is_pristine && !HasOwnKeys(state));
}

bool HasOwnKeys(const ProtocolState& state) {
  return state.store.members().saved()->is_merging ||
         (state.own.brings_keys && state.store.engine().appended_lsn() != 0);
}

ReadSources FindReadSources(const ProtocolState& state, absl::Time now) {
  ReadSources sources{.scope = state.scope()};
  Members members;
  if (IsFillingOrStale(state)) {
    members = FindIntact(state);
    sources.can_vouch = !members.empty();
    const bool may_wait =
        members.empty() && now < state.last_meeting + gossip::Arrival::kSearchTime;
    sources.are_expected = may_wait && ExpectsReadSource(state);
    sources.is_founding = may_wait && IsBlank(state) && IsAboutToFound(state, now);
  }
  if (state.own.is_stale) {
    sources.scope.floor = state.store.floors().heard_hlc();
  } else if (members.empty() && !sources.are_expected) {
    for (const gossip::MemberWrites& owed : state.debt.owed())
      members.push_back(state.members().FindReachable(owed.node_id));
  }
  Choose(std::move(members), state, sources);
  return sources;
}

}  // namespace slipstream::node
