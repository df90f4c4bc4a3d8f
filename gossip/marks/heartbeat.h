// Heartbeat: the state that a node reports to its peers along with its Merkle root: its version
// vector, whether it counts for a quorum, and what it knows of the other members.
#ifndef SLIPSTREAM_GOSSIP_MARKS_HEARTBEAT_H_
#define SLIPSTREAM_GOSSIP_MARKS_HEARTBEAT_H_

#include <cstdint>
#include <set>
#include <vector>

#include "base/lsn.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/marks/disk_state.h"
#include "gossip/marks/floor.h"
#include "gossip/marks/token.h"
#include "gossip/marks/troubles.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// What one node knows of another.
struct Sighting {
  NodeId node_id = 0;
  base::ActorId actor = base::ActorId{0};  // The other node's last known actor.
  base::Lsn lsn = 0;                       // How far that actor's log was durable.
  bool is_rolled_back = false;             // The log got shorter, and the node has yet to recover.
  bool is_reachable = false;
  friend bool operator==(const Sighting&, const Sighting&) = default;
};

// A node's progress in its epoch. docs/internals/epochs.md defines the terms.
struct EpochProgress {
  uint64_t cluster_id = 0;
  uint64_t epoch = 0;      // 0 if the node has no epoch.
  uint64_t tag = 0;        // As Epoch::tag.
  bool is_ready = false;   // The node has completed the state transfer of this epoch.
  bool was_ready = false;  // The node has completed that of the previous epoch, at least.
  bool is_recovering = false;
  bool is_stale = false;
  bool is_alone = false;  // The node has never had a peer, so it may enter another cluster.
  bool wants_no_vote = false;
  bool is_applying = false;  // The node asks to be added.
  bool was_member = false;   // The node has been ready in some epoch of its cluster.
  // The node has taken writes by itself, or is a non-voter whose voters are now of another cluster.
  // If it is added, it merges its keys into those of the members.
  bool brings_keys = false;
  bool is_pooled = false;      // The node's lack of a key proves no delete: gossip/members/pool.h.
  bool has_set_aside = false;  // The node keeps discarded data for the operator to look at.
  // The changes of members that the node wants, because of its --peers or an absent non-voter.
  std::set<NodeId> wants_added = {};
  std::set<SeatId> wants_removed = {};
  Floor floor = {};
  Floor offer = {};  // The floor that it would agree to.
  // No leader of an earlier epoch has signed a serial write above this, once the node is ready.
  base::Hlc window_end = 0;
  bool cannot_lead = false;
  bool rejects_leader = false;  // The leader has told it that it cannot lead.
  uint64_t sure_term = 0;       // The last of Epoch::terms that the node knows to be sure.
  DiskState disk = DiskState::kSound;
  Troubles troubles = {};
};

// Whether two nodes have the same epoch, or both have none.
inline bool ShareEpoch(const EpochProgress& one, const EpochProgress& other) {
  return one.cluster_id == other.cluster_id && one.epoch == other.epoch && one.tag == other.tag;
}

struct Heartbeat {
  NodeId node_id = 0;
  base::ActorId actor = base::ActorId{0};
  Token heads;
  Token ahead;               // The node may hold versions up to these, beyond its marks.
  base::Lsn opened_lsn = 0;  // The end of the node's log when it started.
  base::Lsn lsn = 0;         // How far the log is durable by the time this heartbeat arrives.
  bool votes = false;
  bool was_rolled_back = false;  // The node has learned since it started that it is an old copy.
  bool is_catching_up = false;
  bool needs_repair = false;   // A key is in quarantine, or the last catch-up failed.
  bool has_newcomers = false;  // Non-members are calling the node.
  uint32_t member_count = 0;   // Includes the node itself.
  std::vector<Sighting> others;
  EpochProgress progress = {};
  // True if `heads` may cover records that a weak sync policy has yet to sync.
  bool is_unsynced = false;
  uint64_t busy_step = 0;  // The step that its protocol path is in; 0 between two steps.
};

// The range that a push covers: its records are all the writes of `actor` in (after, through].
struct Stretch {
  base::ActorId actor = base::ActorId{0};
  base::Hlc after = 0;
  base::Hlc through = 0;  // The stretch is empty unless this is above `after`.
  Token base;             // The actor's base (marks.h), if `after` is 0.
};

// A write had lost to a greater version of its key when it came to a member.
struct Superseded {
  base::Hlc hlc = 0;
  base::Version by;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_HEARTBEAT_H_
