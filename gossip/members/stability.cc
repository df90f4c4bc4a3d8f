#include "gossip/members/stability.h"

#include <algorithm>
#include <vector>

#include "absl/time/time.h"
#include "base/version.h"
#include "gossip/marks/floor.h"
#include "gossip/members/epoch.h"
#include "gossip/members/transfer.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

void Stability::OnNewEpoch() {
  std::erase_if(told_, [this](const auto& each) { return epoch_.SeatOf(each.first) == nullptr; });
  // The times stay, or frequent epochs would put the next catch-ups off for ever.
  for (auto& [node_id, told] : told_) told = {.closed_at = told.closed_at};
}

void Stability::OnCaughtUp(NodeId node_id, base::Hlc closed, absl::Time now) {
  if (epoch_.SeatOf(node_id) == nullptr) return;
  Told& told = told_[node_id];
  told.closed = std::max(told.closed, closed);
  told.closed_at = now;
}

void Stability::NoteOffers() {
  for (const auto& [node_id, peer] : peer_marks_.present()) {
    if (!peer_marks_.IsInEpoch(peer) || !Believed(peer_marks_, peer).is_ready) continue;
    // Not the greatest horizon: it falls when a clock is set back.
    const Floor& offer = peer.heartbeat.progress.offer;
    Floor& told = told_[node_id].offer;
    if (offer.hlc >= told.hlc) told = offer;
  }
}

base::Hlc Stability::StableMark(base::Hlc last_hlc) const {
  base::Hlc stable = last_hlc;
  for (const Seat& seat : epoch_.seats) {
    if (seat.node_id == own_) continue;
    const auto told = told_.find(seat.node_id);
    stable = std::min(stable, told == told_.end() ? 0 : told->second.closed);
  }
  return stable;
}

std::vector<NodeId> Stability::Sources(base::Hlc last_hlc, absl::Duration period, absl::Time now) {
  std::vector<NodeId> sources;
  // All of them, if any is missing: a peer's stable mark stands for a member that is out of reach.
  if (StableMark(last_hlc) == last_hlc) return sources;
  for (const Seat& seat : epoch_.seats) {
    if (seat.node_id == own_) continue;
    Told& told = told_[seat.node_id];
    // A non-voter may never run for a whole period.
    const bool is_urgent =
        epoch_.SeatOf(own_)->role == MemberRole::kNonVoter && seat.role == MemberRole::kVoter;
    if (!told.closed_at.has_value()) told.closed_at = is_urgent ? now - period : now;
    const PeerMarks::Peer* const peer = peer_marks_.Find(seat.node_id);
    if (peer == nullptr || !peer_marks_.IsInEpoch(*peer) || !Believed(peer_marks_, *peer).is_ready)
      continue;
    if (now - *told.closed_at >= period) sources.push_back(seat.node_id);
  }
  return sources;
}

Floor Stability::Agreed(const Floor& own_offer) const {
  Floor agreed = own_offer;
  for (const Seat& seat : epoch_.seats) {
    // An old copy of that node could merge too, and must find every tombstone still there.
    if (seat.may_merge) return {};
    if (seat.node_id == own_) continue;
    const auto told = told_.find(seat.node_id);
    const Floor offer = told == told_.end() ? Floor() : told->second.offer;
    agreed.hlc = std::min(agreed.hlc, offer.hlc);
    agreed.expiry_horizon_ms = std::min(agreed.expiry_horizon_ms, offer.expiry_horizon_ms);
  }
  return agreed;
}

}  // namespace slipstream::gossip
