#include "gossip/marks/round.h"

#include <utility>

#include "gossip/contact.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {

void Round::Review(absl::Time now, absl::Duration patience) {
  if (Actors actors = PresentActors(); actors != actors_) {
    actors_ = std::move(actors);
    owing_.clear();
    orphans_ = {};
  }
  if (actors_.empty() || !owing_.empty()) return;
  if (Token orphans = FindOrphans(); orphans != orphans_) {
    orphans_ = std::move(orphans);
    orphans_since_ = now;
  }
  covered_ = now - orphans_since_ >= patience ? orphans_ : Token();
  if (covered_.empty()) return;
  ++number_;
  for (const auto& [node_id, actor] : actors_) owing_.insert(node_id);
}

void Round::OnCaughtUp(NodeId node_id, uint64_t number) {
  if (number != number_ || PresentActors() != actors_) return;
  if (owing_.erase(node_id) == 0 || !owing_.empty()) return;
  ledger_.RaiseOver(covered_);
}

Round::Actors Round::PresentActors() const {
  Actors actors;
  for (const Member* const member : peer_marks_.members().others()) {
    const PeerMarks::Peer* const peer = peer_marks_.Find(*member);
    if (peer != nullptr && IsSeated(member->role))
      actors[member->node_id()] = peer->heartbeat.actor;
  }
  return actors.size() + 1 == peer_marks_.member_count() && peer_marks_.CheckMembers().ok()
             ? actors
             : Actors();
}

Token Round::FindOrphans() const {
  for (const auto& [node_id, peer] : peer_marks_.present()) {
    if (peer.heartbeat.has_newcomers) return {};
  }
  Token orphans;
  for (const base::Version& version : ledger_.ahead()) {
    if (!peer_marks_.Runs(version.actor)) orphans.Add(version);
  }
  return orphans;
}

}  // namespace slipstream::gossip
