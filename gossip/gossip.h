// Gossip: decides when to exchange Merkle roots with whom, and with whom to begin an audit. Start
// reading gossip/ here.
//
// A pure object: it has no transport, no thread and no clock. Its owner calls it with what
// happened, and does what it returns. It wants exchanges of NodeSummary, which are both the failure
// detector and the comparison of roots: in every interval with each peer, or if there are many,
// with a few of them in turn. An audit is the anti-entropy repair for roots that differ although
// the marks do not say why. How a repair goes, and what a record is, Gossip does not know.
//
// An audit mends both sides, so only one of them should begin it. Of a group of nodes that share
// one root, that is the one with the smallest node id; and of two such, the smaller. The others
// step in only when the difference is neglected (difference.h), and only on the answer to an
// exchange of their own, so that one exchange does not set off both its ends. Each summary says
// whom its node audits, and nobody begins on a difference that another is at. If two have begun
// with each other all the same, as their messages crossed, the greater gives way.
#ifndef SLIPSTREAM_GOSSIP_GOSSIP_H_
#define SLIPSTREAM_GOSSIP_GOSSIP_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/random.h"
#include "gossip/contact.h"
#include "gossip/difference.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {

struct GossipOptions {
  absl::Duration interval = absl::Seconds(1);
  size_t audits_max = 2;  // The limit on concurrent audits; at most one with each peer.
};

// What the owner is to do about the audit of one member.
enum class AuditAction {
  kNone,
  kBegin,  // Answer with OnAuditEnded, unless the member goes.
  kDrop,   // End it at once, without OnAuditEnded.
};

// What will mend a difference of two roots.
enum class Remedy { kAudit, kMarks };

// Not thread-safe; owned by the replica's protocol path. `now` never goes back.
class Gossip {
 public:
  // `rng` must outlive this object.
  Gossip(const std::vector<Contact>& contacts, const GossipOptions& options, base::Random* rng);

  const PeerTable& members() const { return members_; }
  absl::Duration interval() const { return options_.interval; }
  // How many intervals it takes to exchange roots with every peer once: 1 for up to five peers, and
  // beyond that so many that about kFanout have their turn in each. That time is the cycle.
  int turn_count() const { return turn_count_; }
  absl::Duration cycle() const { return turn_count_ * options_.interval; }

  // As PeerTable::SetContacts. An exchange with an endpoint that goes must not be answered.
  void SetContacts(const std::vector<Contact>& contacts);
  // As PeerTable::SetForked.
  void SetForked(const Member& member, bool is_forked) { members_.SetForked(member, is_forked); }
  // Changes the gossip interval. A pause that has begun ends by the shorter of the two intervals.
  void SetInterval(absl::Duration interval, absl::Time now);

  // Returns the endpoints with which an exchange is due by `now`: at the first call, all. Answer
  // each with OnExchanged or OnExchangeFailed.
  std::vector<std::string> Tick(absl::Time now);
  // The earliest time at which Tick has something to do.
  absl::Time next_tick() const;
  // Makes an exchange with `member` due soon, ahead of its schedule.
  void HurryExchange(const Member& member, absl::Time now);

  // The outcome of an exchange. In all that follows, `own` is this node at `now`.
  void OnExchanged(const std::string& endpoint, const NodeSummary& theirs, const NodeSummary& own,
                   absl::Time now);
  void OnExchangeFailed(const std::string& endpoint, const absl::Status& error);
  // Compares the roots after an exchange that has left the member reachable. `remedy` holds until
  // the next exchange: a root that the member tells by itself comes without its marks.
  AuditAction Compare(NodeId node_id, Remedy remedy, const NodeSummary& own, absl::Time now);
  // Takes the summary of a node that has called this one. The call proves that the node is alive,
  // not that it can be reached, so an unreachable one is called back soon.
  AuditAction OnHeard(const NodeSummary& theirs, const NodeSummary& own, absl::Time now);

  void OnAuditEnded(NodeId node_id, AuditOutcome outcome, absl::Time now);
  // Returns NodeSummary::repairs_with of this node.
  std::vector<NodeId> RepairsWith() const;

  // The intervals between calls to an endpoint that led to this node; it may lead elsewhere later.
  static constexpr int kSelfIntervals = 60;
  static constexpr int kFanout = 3;

 private:
  // The schedule of the exchanges with one endpoint.
  struct Pace {
    bool is_under_way = false;
    absl::Time last_began = absl::InfinitePast();
    absl::Time next_due = absl::InfinitePast();
    int failure_count = 0;  // Consecutive failures since the last HurryExchange.
  };
  // The comparison of this node's root with one member's.
  struct Comparison {
    Difference difference;
    Remedy remedy = Remedy::kMarks;  // Until Compare: a node that has just joined is to catch up.
    bool is_audited = false;
  };

  // How a summary came.
  enum class Occasion { kAnswered, kHeard };

  // Returns the pause between two exchanges with `member`, before jitter.
  absl::Duration PauseOf(const Member& member) const;
  // Returns how long after the exchange that begins now the next one is due.
  absl::Duration DrawPause(const Member& member, const Pace& before);
  void EndExchange(const std::string& endpoint);
  // Whether the exchanges with several members have failed since the last answer of any.
  bool SeemsCutOff() const;
  void CountTurns();
  // As HurryExchange, for a reason that holds for many members at once, and so is paced by cycles.
  void HurryInTurn(const Member& member, absl::Time from);
  // Makes an exchange with each reachable member due soon, but not before `from`.
  void HurryReachable(absl::Time from);
  void ForgetWhoHasGone();
  AuditAction ConsiderAudit(const NodeSummary& theirs, Occasion occasion, const NodeSummary& own,
                            absl::Time now);
  bool Begins(const NodeSummary& theirs, const NodeSummary& own) const;
  // Whether the audits under way leave room for one of a node with the root of `theirs`.
  bool HasRoomFor(const NodeSummary& theirs) const;
  // Whether another node audits the difference between the two roots.
  bool IsAttended(const NodeSummary& theirs, const NodeSummary& own) const;
  // Returns `node` and the reachable members that have its root.
  std::vector<const NodeSummary*> GroupOf(const NodeSummary& node) const;

  GossipOptions options_;
  base::Random* const rng_;
  PeerTable members_;
  int turn_count_ = 1;
  std::map<std::string, Pace> paces_;  // By endpoint, as an exchange is how its node is found out.
  std::map<NodeId, Comparison> comparisons_;
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_GOSSIP_H_
