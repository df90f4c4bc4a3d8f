// Debt: the marks that a node must cover before its own copy is an answer to a client. It is the
// one answer to "does this node lack writes?". What follows for a call is for the gate to say:
// node/read/read_view.h. The rules: docs/internals/replication.md, "Debt".
//
// No timer ends a debt. So each is owed to one life of one member, and lapses with it.
#ifndef SLIPSTREAM_GOSSIP_MARKS_DEBT_H_
#define SLIPSTREAM_GOSSIP_MARKS_DEBT_H_

#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "absl/time/time.h"
#include "base/version.h"
#include "gossip/marks/debt_kind.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/token.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {

// Writes that one life of a member has.
struct MemberWrites {
  NodeId node_id = 0;
  base::ActorId actor = base::ActorId{0};
  Token writes;
};

// Not thread-safe; owned by the replica's protocol path. `now` never goes back.
class Debt {
 public:
  // For so many gossip intervals after a voter has told of a write, that is on its way.
  static constexpr int kGraceIntervals = 3;
  // How long reads wait for an exchange at most. slipctl gives a call two seconds.
  static constexpr absl::Duration kWaitMax = absl::Milliseconds(1500);
  // How long they wait for the other voters when a majority has answered.
  static constexpr absl::Duration kWaitForRest = absl::Milliseconds(250);
  // For so long no read asks for a soft debt, after one has waited in vain.
  static constexpr absl::Duration kSoftPause = absl::Seconds(10);

  // What the node finds at one moment.
  struct Outlook {
    absl::Time now;
    base::Hlc future = 0;  // Records from this HLC on are held back.
    uint64_t cluster_id = 0;
    uint64_t epoch = 0;
  };

  // Both must outlive this object. It begins as a node that has just started.
  Debt(const PeerMarks* peer_marks, const Ledger* ledger)
      : peer_marks_(*peer_marks), ledger_(*ledger) {}

  void set_pace(absl::Duration interval, absl::Duration cycle);
  // PeerMarks has taken `heartbeat`, the answer to the call numbered `call`.
  void OnHeartbeat(const Heartbeat& heartbeat, uint64_t call, absl::Time now);
  // An exchange with a member has failed. Returns whether the node waits for another one.
  bool OnSilence(NodeId node_id, uint64_t call);
  // The node has stood still, so the answers to its calls up to `last_call` may be old.
  void OnStall(uint64_t last_call, absl::Time now);
  // Adds a hard debt to any member. If that is not present, reads wait for an exchange with it.
  void Owe(const MemberWrites& writes, uint64_t last_call, absl::Time now);
  void OnCatchUpBegun(NodeId node_id);
  // That catch-up has fetched all that the member can give, though perhaps not its marks.
  void OnFetchedAll(NodeId node_id, bool has_marks);
  void OnSoftWaitInVain(absl::Time now) { soft_paused_until_ = now + kSoftPause; }

  // Works out what the accessors return.
  void Review(const Outlook& outlook);
  // When Review is due even if nothing happens. It is also due once HasPaidSome.
  absl::Time next_review() const { return next_review_; }
  bool HasPaidSome() const;

  DebtKind kind() const { return kind_; }
  // What is due and not covered, for each member to whom anything is.
  const std::vector<MemberWrites>& owed() const { return owed_; }
  // The same for what no push will bring, so that it takes a catch-up.
  const std::vector<MemberWrites>& wanted() const { return wanted_; }
  // Whether reads wait for an exchange with that member.
  bool Awaits(NodeId node_id) const { return awaited_.contains(node_id); }
  // Whether the node lacks what that member had at their first exchange.
  bool OwesSinceMeeting(NodeId node_id) const;
  // Whether the last catch-up from it has fetched all, and given no marks.
  bool IsExhausted(NodeId node_id) const;

 private:
  struct Told {
    absl::Time due_at;
    Token writes;
  };
  // Each token has a member's heads, and its orphans.
  struct Claim {
    base::ActorId actor = base::ActorId{0};
    absl::Time heard_at = absl::InfinitePast();
    Token latest = {};
    std::deque<Told> coming = {};
    Token due = {};
    Token at_meeting = {};
    Token at_return = {};
    Token named = {};    // By Owe.
    Token pursued = {};  // What it had told when the last catch-up from it began.
    Token fetched = {};  // The same for the last one that has fetched all.
    bool owes_meeting = false;
    bool has_fetched = false;
    bool is_exhausted = false;
  };
  struct Awaited {
    uint64_t after_call = 0;
    absl::Time until;
  };
  // What Review has found so far.
  struct Tally {
    size_t paid_count = 0;  // Of the voters in reach to whom nothing is owed.
    bool owes_since_return = false;
    bool owes_named = false;
    bool owes_future = false;
  };

  Claim& ClaimOf(NodeId node_id, base::ActorId actor);
  // Returns whether reads still wait for some exchange.
  bool ReviewWaits(absl::Time now);
  void ReviewClaim(const Member& member, const Outlook& outlook, Tally& tally);
  bool CanBePaid(const PeerMarks::Peer& peer, const Outlook& outlook) const;
  // Returns the part of `writes` that the node still owes.
  Token Unpaid(const Token& writes, const Claim& claim, base::Hlc future) const;
  bool IsMajority(size_t voter_count) const { return 2 * voter_count > peer_marks_.voter_count(); }
  // Counts the voters that are present, this node too, but not those that it waits for.
  size_t CountHeard() const;

  const PeerMarks& peer_marks_;
  const Ledger& ledger_;
  absl::Duration interval_ = absl::Seconds(1);
  absl::Duration cycle_ = absl::Seconds(1);
  std::map<NodeId, Claim> claims_;
  std::map<NodeId, Awaited> awaited_;
  // The node has started, stood still or been without a majority, and has not caught up since.
  bool is_returning_ = true;
  // The end of the wait after a start or a stall. It is infinite until the first Review.
  absl::Time wait_end_ = absl::InfiniteFuture();
  absl::Time soft_paused_until_ = absl::InfinitePast();
  absl::Time next_review_ = absl::InfiniteFuture();
  DebtKind kind_ = DebtKind::kUnknown;
  std::vector<MemberWrites> owed_;
  std::vector<MemberWrites> wanted_;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MARKS_DEBT_H_
