#include "gossip/members/leadership.h"

#include <cstddef>
#include <set>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/error_reason.h"
#include "gossip/contact.h"
#include "gossip/marks/level.h"
#include "gossip/marks/vote_check.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {
namespace {

SerialRoute Unreachable(absl::string_view why) {
  return {.refusal = base::WithReason(absl::UnavailableError(absl::StrCat("level serial ", why)),
                                      kReasonLevelUnreachable)};
}

SerialRoute RouteWithoutEpoch(const Outlook& outlook) {
  const PeerMarks& peer_marks = outlook.peer_marks;
  if (peer_marks.members().others().empty()) {
    return {.kind = SerialRoute::Kind::kCandidate, .next = outlook.own.summary.node_id};
  }
  for (const Member* const member : peer_marks.members().others()) {
    if (peer_marks.Find(*member) != nullptr) continue;
    return Unreachable(absl::StrCat("takes an epoch, and the first one takes every member: ",
                                    member->endpoint, " is not reachable"));
  }
  return {.kind = SerialRoute::Kind::kFounding};
}

bool SaysItCanLead(const PeerMarks::Peer& peer) { return !peer.heartbeat.progress.cannot_lead; }

// Returns the leader if this node reaches it, or else a voter that does; 0 if it has no majority.
NodeId FindWayToLeader(const Outlook& outlook) {
  const Leader& leader = outlook.epoch.leader;
  const PeerMarks& peer_marks = outlook.peer_marks;
  if (outlook.epoch.LeaderSeat() == nullptr) return 0;
  if (leader.node_id == outlook.own.summary.node_id) {
    const bool leads =
        leader.actor == outlook.own.summary.actor && !outlook.own.progress.cannot_lead;
    return leads ? leader.node_id : 0;
  }
  if (const PeerMarks::Peer* const peer = peer_marks.Find(leader.node_id)) {
    return peer->heartbeat.actor == leader.actor && SaysItCanLead(*peer) ? leader.node_id : 0;
  }
  std::set<NodeId> relays;
  for (const Seat& seat : outlook.epoch.seats) {
    const PeerMarks::Peer* const peer = peer_marks.Find(seat.node_id);
    // It need not be ready: just after an election few are, and the new leader would be deposed.
    if (seat.role != MemberRole::kVoter || peer == nullptr) continue;
    if (peer_marks.IsInEpoch(*peer) && peer->heartbeat.progress.rejects_leader) return 0;
    if (Reaches(peer->heartbeat, leader.actor)) relays.insert(seat.node_id);
  }
  const bool has_majority = 2 * (relays.size() + 1) > peer_marks.voter_count();
  return has_majority && !relays.empty() ? *relays.begin() : 0;
}

// All nodes choose alike, so that they do not get in each other's way. 0 if there is none.
NodeId FindNextLeader(const Outlook& outlook) {
  for (const NodeId node_id : outlook.Ready()) {
    const bool can_lead = node_id == outlook.own.summary.node_id
                              ? !outlook.own.progress.cannot_lead
                              : SaysItCanLead(*outlook.peer_marks.Find(node_id));
    if (can_lead) return node_id;
  }
  return 0;
}

}  // namespace

SerialRoute FindSerialRoute(const Outlook& outlook) {
  if (absl::Status refusal = outlook.peer_marks.CheckSelf(); !refusal.ok()) {
    return {.refusal = std::move(refusal)};
  }
  if (outlook.epoch.number == 0) return RouteWithoutEpoch(outlook);
  if (const NodeId next = FindWayToLeader(outlook); next != 0) {
    return {.kind = SerialRoute::Kind::kLeader, .next = next};
  }
  if (const NodeId next = FindNextLeader(outlook); next != 0) {
    return {.kind = SerialRoute::Kind::kCandidate, .next = next};
  }
  if (absl::Status refusal = outlook.peer_marks.Check(Level::kSerial); !refusal.ok()) {
    return {.refusal = std::move(refusal)};
  }
  return Unreachable("takes a leader, and no voter can be it; `slipctl status` on them says why");
}

bool CanLead(const EpochProgress& own, const PeerMarks& peer_marks) {
  if (!peer_marks.is_voter() || own.is_recovering || own.is_stale) return false;
  size_t count = 1;
  for (const Member* const member : peer_marks.members().others()) {
    if (member->role == MemberRole::kVoter && peer_marks.Find(*member) != nullptr) ++count;
  }
  return 2 * count > peer_marks.voter_count();
}

bool RejectsLeader(const Epoch& epoch, const PeerMarks& peer_marks) {
  const PeerMarks::Peer* const leader = peer_marks.Find(epoch.leader.node_id);
  return leader != nullptr && !SaysItCanLead(*leader);
}

}  // namespace slipstream::gossip
