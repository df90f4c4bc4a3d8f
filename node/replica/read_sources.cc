#include "node/replica/read_sources.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <vector>

#include "absl/time/time.h"
#include "gossip/contact.h"
#include "gossip/marks/arrival.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/members/phase.h"
#include "gossip/members/transfer.h"
#include "gossip/peer_table.h"
#include "node/replica/cluster_view.h"
#include "node/replica/protocol_state.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

// With two, a member that has just fallen silent holds no read up.
constexpr size_t kReadSourcesMax = 2;

// Whether the node may lack keys that its cluster has long had, or hold some that were deleted.
bool IsFillingOrStale(const ProtocolState& state) {
  if (state.phase == gossip::Phase::kAlone || HasLeft(state.phase)) return false;
  // Keys that the node has brought along are not the cluster's to judge until they are merged.
  const bool has_own_keys = state.store.members().saved()->is_merging ||
                            (state.own.brings_keys && state.store.engine().appended_lsn() != 0);
  const bool is_new = state.phase == gossip::Phase::kOutside && !state.own.was_member;
  return !has_own_keys && (is_new || state.own.is_stale || !state.store.ledger().votes());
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
  return progress.was_ready && !progress.is_recovering && !progress.is_stale && !progress.is_pooled;
}

bool IsReadSource(const gossip::PeerMarks::Peer& peer, const ProtocolState& state) {
  const gossip::EpochProgress theirs = gossip::Believed(state.peer_marks, peer);
  return MayBeRepaired(state) && IsIntact(theirs) && theirs.cluster_id == state.own.cluster_id &&
         !state.peer_marks.IsDisputed(peer.heartbeat.node_id) &&
         (!state.own.is_stale || theirs.floor.hlc >= state.own.floor.hlc);
}

// Whether the node has yet to call some peer, or to take its place beside one that is intact.
bool ExpectsReadSource(const ProtocolState& state) {
  const auto is_uncalled = [](const gossip::Member& member) {
    return member.state == gossip::PeerState::kUnknown;
  };
  const auto& all = state.members().all();
  if (std::any_of(all.begin(), all.end(), is_uncalled)) return true;
  if (state.epoch.number != 0 && state.phase != gossip::Phase::kRecovering) return false;
  const auto& peers = state.peer_marks.present();
  return std::any_of(peers.begin(), peers.end(),
                     [](const auto& each) { return IsIntact(each.second.heartbeat.progress); }) ||
         std::any_of(state.outsiders.begin(), state.outsiders.end(),
                     [](const auto& each) { return IsIntact(each.second.progress); });
}

}  // namespace

ReadSources FindReadSources(const ProtocolState& state, absl::Time now) {
  if (!IsFillingOrStale(state)) return {};
  std::vector<const gossip::Member*> members;
  for (const gossip::Member* const member : state.members().others()) {
    const gossip::PeerMarks::Peer* const peer = state.peer_marks.Find(*member);
    if (peer != nullptr && IsSeated(member->role) && IsReadSource(*peer, state))
      members.push_back(member);
  }
  // Non-voters are asked only if no voter can be, as nothing keeps them from lagging.
  const auto rank_of = [](const gossip::Member* member) {
    return std::make_tuple(member->role != gossip::MemberRole::kVoter, member->round_trip);
  };
  std::stable_sort(members.begin(), members.end(), [&rank_of](const auto* left, const auto* right) {
    return rank_of(left) < rank_of(right);
  });
  members.resize(std::min(members.size(), kReadSourcesMax));

  ReadSources sources{.scope = state.scope()};
  if (state.own.is_stale) sources.scope.floor = state.store.floors().heard_hlc();
  for (const gossip::Member* const member : members) {
    if (member->role != members.front()->role) break;
    const gossip::PeerMarks::Peer& peer = *state.peer_marks.Find(*member);
    sources.peers.push_back({member->endpoint, peer.heartbeat.actor, peer.marks});
  }
  sources.are_expected = members.empty() && ExpectsReadSource(state) &&
                         now < state.last_meeting + gossip::Arrival::kSearchTime;
  return sources;
}

}  // namespace slipstream::node
