// Roster: what the other members have told of their marks. From that follow which writes each of
// them has, and who counts for a consistency level.
#ifndef SLIPSTREAM_GOSSIP_MARKS_ROSTER_H_
#define SLIPSTREAM_GOSSIP_MARKS_ROSTER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/optional.h"
#include "base/lsn.h"
#include "base/version.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/level.h"
#include "gossip/marks/standing.h"
#include "gossip/marks/token.h"
#include "gossip/members.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// What the epoch says about who counts. Without one, every peer is a voter.
struct Electorate {
  uint64_t cluster_id = 0;
  uint64_t epoch = 0;  // 0: there is none, and of the rest only `refusal` holds.
  size_t member_count = 0;
  size_t voter_count = 0;
  bool is_voter = false;  // This node has a voter's seat,
  bool is_ready = false;  // and has made the state transfer.
  // An own write up to here may be below some stable mark, and so never reach the others by
  // catch-up.
  base::Hlc unsafe_through = 0;
  absl::Status refusal = {};  // Why it takes no call above ONE, whoever votes.
};

// Not thread-safe; owned by the replica's protocol path.
class Roster {
 public:
  // A member that is present: it is reachable, and has told its standing.
  struct Peer {
    Standing standing;  // The last that it told.
    Token marks;        // All that it has told in that life.
  };

  // `members` and `ledger`, this node's, must outlive the roster. `others` is what an earlier life
  // knew.
  Roster(NodeId node_id, const Members* members, const Ledger* ledger,
         const std::vector<Sighting>& others);

  void OnMembersChanged();
  void set_electorate(Electorate electorate) { electorate_ = std::move(electorate); }
  // A member has answered the call of the number `call`; later calls have greater ones.
  enum class Heard { kIgnored, kFirst, kAgain };
  Heard OnStanding(NodeId node_id, uint64_t call, const absl::optional<Standing>& standing);
  // Its life `actor` has answered a push. Returns false if that is not the life that is known.
  bool OnMark(NodeId node_id, base::ActorId actor, const base::Version& mark, base::Lsn lsn);

  // FAILED_PRECONDITION (MEMBER_OLD) if a member has no marks.
  absl::Status CheckVersions() const;
  // That, or FAILED_PRECONDITION (MEMBERS_DIFFER) if two nodes have one id, or if members without
  // an epoch disagree on who they are.
  absl::Status CheckMembers() const;
  // That, or why this node takes no call above ONE, whoever votes.
  absl::Status CheckStanding() const;
  // Of a level above ONE: that, or UNAVAILABLE (LEVEL_UNREACHABLE) if too few vote.
  absl::Status Check(Level level) const;

  bool Votes(const Peer& peer) const;
  bool votes() const;
  // Whether it has this node's epoch, or like this node has none.
  bool IsInEpoch(const Peer& peer) const;
  // Whether its log has got shorter, and it has yet to make up for that.
  bool IsRolledBack(const Peer& peer) const;
  bool Covers(const Peer& peer, const Token& token) const;
  // Returns how many members vote and cover `token`, this node too.
  size_t CountCovering(const Token& token) const;
  // Whether `actor` is that of a present member.
  bool Runs(base::ActorId actor) const;
  // Whether `standing` says that its node can call this one.
  bool IsReachedBy(const Standing& standing) const;
  // Whether some present member can call `node_id`.
  bool IsSeen(NodeId node_id) const;
  // Returns the members that the node of `standing` has lost or found since its last one, and of
  // which this node thinks otherwise. To be asked before OnStanding.
  std::vector<const Member*> Disputed(const Standing& standing) const;

  // Returns Standing::others.
  std::vector<Sighting> Others() const;

  const Members& members() const { return members_; }
  bool has_epoch() const { return electorate_.epoch != 0; }
  base::Hlc unsafe_through() const { return electorate_.unsafe_through; }
  bool is_voter() const { return !has_epoch() || electorate_.is_voter; }
  // With this node, if it is one.
  size_t member_count() const;
  size_t voter_count() const { return has_epoch() ? electorate_.voter_count : member_count(); }
  const std::map<NodeId, Peer>& present() const { return present_; }
  // These return null unless that member is present.
  const Peer* Find(NodeId node_id) const;
  const Peer* Find(const Member& member) const;

 private:
  // The last answer of a member that was believed.
  struct Believed {
    uint64_t call = 0;
    bool is_old = false;  // It runs a version without marks.
  };

  void Remember(const Standing& standing);
  bool NamesSameMembers(const Standing& standing) const;

  const NodeId node_id_;
  const Members& members_;
  const Ledger& ledger_;
  Electorate electorate_;
  std::map<NodeId, Peer> present_;
  std::map<NodeId, Believed> believed_;   // Of those that are away too.
  std::map<NodeId, Sighting> sightings_;  // Of those that are away too; they outlast a restart.
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_ROSTER_H_
