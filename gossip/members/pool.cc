#include "gossip/members/pool.h"

#include <utility>
#include <vector>

#include "absl/types/optional.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {

absl::optional<std::vector<NodeId>> Pool::FromStaleVoters(base::Hlc floor) {
  Actors actors;
  for (const Member* const member : peer_marks_.members().others()) {
    if (member->role == MemberRole::kVoter) {
      const Heartbeat* const theirs = HeartbeatAt(*member, floor);
      if (theirs == nullptr || !theirs->progress.is_stale) return absl::nullopt;
      // The delete of a value that it shows may stand in those pages.
      if (theirs->progress.troubles.has_unread_pages) return absl::nullopt;
      actors[theirs->node_id] = theirs->actor;
    } else if (IsSeated(member->role)) {
      // A sound non-voter is about to be the source of a full repair.
      const PeerMarks::Peer* const peer = peer_marks_.Find(*member);
      const bool is_sound = peer != nullptr && !peer->heartbeat.progress.is_stale;
      if (is_sound || member->state == PeerState::kUnknown) return absl::nullopt;
    }
  }
  return Missing(std::move(actors));
}

absl::optional<std::vector<NodeId>> Pool::FromAllMembers(base::Hlc floor, Own own) {
  // A member without the flag stands for all, so non-voters need not reach each other.
  for (const Member* const member : peer_marks_.members().others()) {
    const Heartbeat* const theirs = HeartbeatAt(*member, floor);
    // A non-voter may have been away for months, and be ready by the word of those who lack
    // records.
    if (own == Own::kLacksRecords && member->role != MemberRole::kVoter) continue;
    if (theirs != nullptr && theirs->progress.is_ready && !theirs->progress.is_pooled)
      return Missing({{theirs->node_id, theirs->actor}});
  }
  actors_.clear();  // So a fetch from a member that has the flag never stands for all.
  // In a fleet one member is always off, so this pass takes each when it comes. One that has lost
  // keys is not ready before the next epoch, which begins the pass anew.
  std::vector<NodeId> missing;
  // Nodes that lack records give what they have, but a pass with one of them vouches for nothing.
  bool is_unfinished = own == Own::kLacksRecords;
  for (const Member* const member : peer_marks_.members().others()) {
    if (!IsSeated(member->role)) continue;
    const Heartbeat* const theirs = HeartbeatAt(*member, floor);
    if (theirs != nullptr) NoteLoss(*theirs);
    if (lacking_.contains(member->admitted)) is_unfinished = true;
    if (fetched_.contains(member->admitted)) continue;
    if (theirs != nullptr && theirs->progress.is_ready) {
      missing.push_back(theirs->node_id);
    } else {
      is_unfinished = true;
    }
  }
  if (missing.empty() && is_unfinished) return absl::nullopt;
  return missing;
}

void Pool::NoteLoss(const Heartbeat& theirs) {
  if (theirs.progress.troubles.lacks_records) {
    lacking_.insert(theirs.node_id);
  } else if (lacking_.erase(theirs.node_id) != 0) {
    fetched_.erase(theirs.node_id);  // Its records may have returned since.
  }
}

const Heartbeat* Pool::HeartbeatAt(const Member& member, base::Hlc floor) const {
  const PeerMarks::Peer* const peer = peer_marks_.Find(member);
  const bool is_level = peer != nullptr && peer_marks_.IsInEpoch(*peer) &&
                        peer->heartbeat.progress.floor.hlc == floor;
  return is_level ? &peer->heartbeat : nullptr;
}

std::vector<NodeId> Pool::Missing(Actors actors) {
  // A member with a new life may have lost keys, after it had given them to one that was read
  // before.
  if (actors != actors_) Reset();
  actors_ = std::move(actors);
  std::vector<NodeId> missing;
  for (const auto& [node_id, actor] : actors_) {
    if (!fetched_.contains(node_id)) missing.push_back(node_id);
  }
  return missing;
}

}  // namespace slipstream::gossip
