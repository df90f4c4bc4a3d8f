// Pool: the passes in which a node gathers keys when no member can tell which were deleted.
//
// If all voters are stale, each *pools*: it fetches what the other voters have. Some member may
// still hold a key that the node lacks, so the node is then flagged, and nobody discards on its
// word. The flag ends with a second pass, over all members, in which none is stale.
//
// A node that has lost records shows that flag too. Only a voter without it ends that loss.
#ifndef SLIPSTREAM_GOSSIP_MEMBERS_POOL_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_POOL_H_

#include <map>
#include <set>
#include <vector>

#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// Not thread-safe; owned by the replica's protocol path.
class Pool {
 public:
  // `peer_marks` must outlive this object.
  explicit Pool(const PeerMarks* peer_marks) : peer_marks_(*peer_marks) {}

  enum class Own { kHasRecords, kLacksRecords };

  // These return the members from which a node with `floor` has yet to fetch; none if it cannot
  // make that pass now. A pass is over when the list is empty.
  absl::optional<std::vector<NodeId>> FromStaleVoters(base::Hlc floor);
  absl::optional<std::vector<NodeId>> FromAllMembers(base::Hlc floor, Own own);

  void OnFetched(NodeId node_id) { fetched_.insert(node_id); }
  // Makes the next pass begin anew.
  void Reset() { fetched_.clear(); }

 private:
  using Actors = std::map<NodeId, base::ActorId>;

  // Returns what `member` has told, if it is in this node's epoch with `floor`; else null.
  const Heartbeat* HeartbeatAt(const Member& member, base::Hlc floor) const;
  void NoteLoss(const Heartbeat& theirs);
  std::vector<NodeId> Missing(Actors actors);

  const PeerMarks& peer_marks_;
  Actors actors_;
  std::set<NodeId> fetched_;
  std::set<NodeId> lacking_;  // Those that lacked records when they last told.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_POOL_H_
