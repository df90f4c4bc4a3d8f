// Leadership: where a node sends its calls at level SERIAL, and who is to be elected if there is no
// leader. A wrong guess here costs time only: what makes the calls safe is in
// gossip/marks/window.h. Rules: docs/serial.md.

#ifndef SLIPSTREAM_GOSSIP_MEMBERS_LEADERSHIP_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_LEADERSHIP_H_

#include "absl/status/status.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/members/epoch.h"
#include "gossip/members/steward.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

struct SerialRoute {
  enum class Kind {
    kLeader,     // `next` is the leader, or reaches it.
    kCandidate,  // There is no leader, and `next` is to be elected.
    kFounding,   // The members are about to found their first epoch.
    kRefused,
  };
  Kind kind = Kind::kRefused;
  NodeId next = 0;  // This node, or a member that is present.
  absl::Status refusal = {};
};

SerialRoute FindSerialRoute(const Outlook& outlook);

// Whether this node is a voter, is neither recovering nor stale, and reaches a majority.
bool CanLead(const EpochProgress& own, const PeerMarks& peer_marks);
// Returns EpochProgress::rejects_leader of the node that has `peer_marks`.
bool RejectsLeader(const Epoch& epoch, const PeerMarks& peer_marks);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_LEADERSHIP_H_
