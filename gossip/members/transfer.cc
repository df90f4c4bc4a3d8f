#include "gossip/members/transfer.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/members/epoch.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {

void Transfer::OnCaughtUp(SeatId seat, base::ActorId actor, const EpochProgress& before) {
  // Catch-ups run one at a time, so the repeats begin after this loss. A voter that the epoch
  // admits calls for none, as its loss came before them all. A removed one that was ready has lost
  // nothing. Sound voters are not read again: they had all that they confirmed.
  const bool has_lost =
      before.is_recovering && !before.was_ready && epoch_.EarlierVoters().contains(seat);
  if (has_lost && recovering_.insert(actor).second) caught_up_ = sound_;
  caught_up_.insert(seat);
  window_end_ = std::max(window_end_, before.window_end);
  if (before.was_ready) sound_.insert(seat);
  if (before.is_ready) is_from_ready_ = true;
}

bool Transfer::IsDone(SeatId own, bool was_ready, absl::Time now) const {
  const auto& others = peer_marks_.members().others();
  const bool waits = std::any_of(others.begin(), others.end(), [this](const Member* member) {
    return member->role == MemberRole::kFormer && member->is_reachable() &&
           !caught_up_.contains(member->seat);
  });
  return HasEnough(own, was_ready) && (!waits || now >= farewell_end_);
}

bool Transfer::HasEnough(SeatId own, bool was_ready) const {
  std::set<SeatId> sound = sound_;
  std::set<SeatId> caught_up = caught_up_;
  (was_ready ? sound : caught_up).insert(own);
  // No majority stands behind a forced epoch, so each survivor may have a write that others lack.
  if (epoch_.is_forced) caught_up.merge(std::exchange(sound, {}));
  return is_from_ready_ || IsEnough(sound, caught_up, epoch_.EarlierVoters());
}

std::vector<NodeId> Transfer::Sources(SeatId own, bool was_ready) const {
  const std::set<SeatId> earlier_voters = epoch_.EarlierVoters();
  std::vector<NodeId> formers;
  std::vector<NodeId> helpful;
  for (const Member* const member : peer_marks_.members().others()) {
    const PeerMarks::Peer* const peer = peer_marks_.Find(*member);
    if (peer == nullptr || !peer_marks_.IsInEpoch(*peer)) continue;
    const bool is_new = !caught_up_.contains(member->seat);
    if (member->role == MemberRole::kFormer && is_new) formers.push_back(member->node_id());
    if (Believed(peer_marks_, *peer).is_ready ||
        (is_new && earlier_voters.contains(member->seat))) {
      helpful.push_back(member->node_id());
    }
  }
  if (HasEnough(own, was_ready)) return formers;
  helpful.insert(helpful.end(), formers.begin(), formers.end());
  return helpful;
}

EpochProgress Believed(const PeerMarks& peer_marks, const PeerMarks::Peer& peer) {
  EpochProgress progress = peer.heartbeat.progress;
  if (peer_marks.IsRolledBack(peer)) {
    progress.is_ready = progress.was_ready = false;
    progress.is_recovering = true;
  }
  return progress;
}

}  // namespace slipstream::gossip
