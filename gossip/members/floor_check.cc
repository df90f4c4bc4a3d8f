#include "gossip/members/floor_check.h"

#include <cstddef>

#include "gossip/marks/heartbeat.h"
#include "gossip/marks/peer_marks.h"

namespace slipstream::gossip {
namespace {

// Returns the floor of `peer`; null if it may be from outside the node's epoch.
const Floor* FloorOf(const PeerMarks::Peer& peer, const Outlook& outlook) {
  const EpochProgress& theirs = peer.heartbeat.progress;
  if (theirs.epoch == 0 || !ShareEpoch(theirs, outlook.own.progress) || theirs.is_alone)
    return nullptr;
  const Seat* const seat = outlook.epoch.SeatOf(peer.heartbeat.node_id);
  return seat == nullptr || seat->may_merge ? nullptr : &theirs.floor;
}

bool IsOfMostOtherVoters(base::Hlc hlc, const Outlook& outlook) {
  size_t voter_count = 0;
  size_t witness_count = 0;
  for (const Seat& seat : outlook.epoch.seats) {
    if (seat.role != MemberRole::kVoter || seat.node_id == outlook.own.summary.node_id) continue;
    ++voter_count;
    const PeerMarks::Peer* const peer = outlook.peer_marks.Find(seat.node_id);
    const Floor* const floor = peer == nullptr ? nullptr : FloorOf(*peer, outlook);
    if (floor != nullptr && floor->hlc >= hlc) ++witness_count;
  }
  return 2 * witness_count > voter_count;
}

}  // namespace

FloorVerdict JudgeFloors(const Outlook& outlook, base::Hlc safe_hlc) {
  FloorVerdict verdict;
  for (const auto& [node_id, peer] : outlook.peer_marks.present()) {
    const Floor* const floor = FloorOf(peer, outlook);
    if (floor == nullptr) continue;
    if (floor->hlc <= safe_hlc || IsOfMostOtherVoters(floor->hlc, outlook)) {
      verdict.believed.Add(*floor);
    } else {
      verdict.disputed.insert(node_id);
    }
  }
  return verdict;
}

bool HasForeignFloor(const Outlook& outlook) {
  size_t voter_count = 0;
  for (const NodeId node_id : outlook.Ready()) {
    const PeerMarks::Peer* const peer = outlook.peer_marks.Find(node_id);
    if (peer == nullptr || peer->heartbeat.progress.floor.hlc >= outlook.own.progress.floor.hlc)
      return false;
    if (outlook.peer_marks.Votes(*peer)) ++voter_count;
  }
  return 2 * voter_count > outlook.peer_marks.voter_count();
}

}  // namespace slipstream::gossip
