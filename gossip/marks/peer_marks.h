// PeerMarks: the marks that the other members have reported in their heartbeats. They show which
// writes each member has, and which members count for a consistency level.
#ifndef SLIPSTREAM_GOSSIP_MARKS_PEER_MARKS_H_
#define SLIPSTREAM_GOSSIP_MARKS_PEER_MARKS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/lsn.h"
#include "base/version.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {

// Which members count for a quorum, according to the epoch. Without an epoch, every peer is a
// voter.
struct QuorumRule {
  uint64_t cluster_id = 0;
  uint64_t epoch = 0;  // 0 without an epoch; the counts and flags are then not valid.
  uint64_t tag = 0;
  base::ActorId actor = base::ActorId{0};  // This node's actor.
  size_t member_count = 0;
  size_t voter_count = 0;
  bool is_voter = false;    // This node has a voter's seat.
  bool is_joining = false;  // It is to get one.
  bool is_ready = false;    // This node has completed the state transfer.
  // An own write up to here may be below some stable mark, and so never reach the others by
  // catch-up.
  base::Hlc unsafe_through = 0;
  absl::Status refusal = {};       // Why this node refuses all calls above ONE, if it does.
  std::set<NodeId> disputed = {};  // The members whose floor this node does not believe.
  std::vector<base::Version> quarantined = {};  // Marks cover these, but there may be no copy.
};

// Not thread-safe; owned by the replica's protocol path.
class PeerMarks {
 public:
  // A member that is present: it is reachable, and has sent a heartbeat.
  struct Peer {
    Heartbeat heartbeat;  // The member's latest heartbeat.
    Token marks;          // All marks that it has reported since it started.
    Token synced;         // The part of `marks` that is known to be on its disk.
  };

  // `members` and this node's `ledger` must outlive this object. `others` is what the node knew
  // before it restarted.
  PeerMarks(NodeId node_id, const PeerTable* members, const Ledger* ledger,
            const std::vector<Sighting>& others);

  void OnMembersChanged();
  void set_quorum_rule(QuorumRule quorum_rule) { quorum_rule_ = std::move(quorum_rule); }
  // Takes a member's answer to the call numbered `call`; later calls have greater numbers.
  enum class Heard { kIgnored, kFirst, kAgain };
  Heard OnHeartbeat(NodeId node_id, uint64_t call, const Heartbeat& heartbeat);
  // A member has answered a push as `actor`. Returns false if that is not its known actor.
  bool OnMark(NodeId node_id, base::ActorId actor, const base::Version& mark, base::Lsn lsn);
  // The member has also synced `mark`, which OnMark has just taken.
  void OnSynced(NodeId node_id, const base::Version& mark) {
    present_.at(node_id).synced.Add(mark);
  }

  // Whether there is no epoch, and nothing keeps the members from founding the first.
  bool CanFound() const;

  // FAILED_PRECONDITION (MEMBERS_DIFFER) if two nodes have one id, or if members without an epoch
  // disagree on who they are.
  absl::Status CheckMembers() const;
  // Fails with QuorumRule::refusal, or as CheckMembers.
  absl::Status CheckSelf() const;
  // Checks a level above ONE. Fails as CheckSelf, or with UNAVAILABLE (LEVEL_UNREACHABLE) if too
  // few members vote.
  absl::Status Check(Level level) const;

  bool Votes(const Peer& peer) const;
  bool votes() const;
  bool IsDisputed(NodeId node_id) const { return quorum_rule_.disputed.contains(node_id); }
  // Whether `peer` has this node's epoch, or like this node has none, and is not disputed.
  bool IsInEpoch(const Peer& peer) const;
  // Whether the log of `peer` has become shorter, and the peer has yet to recover.
  bool IsRolledBack(const Peer& peer) const;
  bool Covers(const Peer& peer, const Token& token) const;
  bool HasSynced(const Peer& peer, const Token& token) const;
  // Returns how many members vote and have synced `token`. This node counts if it covers the token,
  // so the caller must see to its disk.
  size_t CountCovering(const Token& token) const;
  // Whether every present member that takes writes covers `token`.
  bool AllPresentCover(const Token& token) const;
  // Whether `actor` is that of a present member.
  bool Runs(base::ActorId actor) const;
  // Whether `heartbeat` says that its node can call this one.
  bool IsReachedBy(const Heartbeat& heartbeat) const;
  // Whether another voter is present.
  bool ReachesVoter() const;
  bool is_joining() const { return quorum_rule_.is_joining; }
  // Whether some present member can call `node_id`.
  bool IsSeen(NodeId node_id) const;
  // Returns the members whose reachability has changed since the sender's previous heartbeat, and
  // differs from what this node sees. Call it before OnHeartbeat.
  std::vector<const Member*> SeenOtherwise(const Heartbeat& heartbeat) const;

  // Returns Heartbeat::others.
  std::vector<Sighting> Others() const;

  const PeerTable& members() const { return members_; }
  bool has_epoch() const { return quorum_rule_.epoch != 0; }
  base::Hlc unsafe_through() const { return quorum_rule_.unsafe_through; }
  const std::vector<base::Version>& quarantined() const { return quorum_rule_.quarantined; }
  bool is_voter() const { return !has_epoch() || quorum_rule_.is_voter; }
  // Includes this node if it is a member.
  size_t member_count() const;
  size_t voter_count() const { return has_epoch() ? quorum_rule_.voter_count : member_count(); }
  const std::map<NodeId, Peer>& present() const { return present_; }
  // These return null unless that member is present.
  const Peer* Find(NodeId node_id) const;
  const Peer* Find(const Member& member) const;

 private:
  void Remember(const Heartbeat& heartbeat);
  bool NamesSameMembers(const Heartbeat& heartbeat) const;
  // Whether the voters call this process, and not a copy of it.
  bool IsOriginal() const;

  const NodeId node_id_;
  const PeerTable& members_;
  const Ledger& ledger_;
  QuorumRule quorum_rule_;
  std::map<NodeId, Peer> present_;
  std::map<NodeId, uint64_t> last_calls_;  // The latest that each has answered, even if absent.
  std::map<NodeId, Sighting> sightings_;   // Includes absent members, and survives a restart.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_PEER_MARKS_H_
