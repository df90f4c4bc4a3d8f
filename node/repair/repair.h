// Repair: one anti-entropy run with one peer, from the first request to the marks. It costs what
// differs, however that came about. The steps and their reasons: docs/internals/replication.md,
// "Repair".
//
//                   ┌─ the node lacks much of it, or it is short ───────┐
//   sample the list ┤                                                   ├─ list the rest ─ marks
//                   └─ else, and in an audit: settle the tree, descend ─┘
//
// A node that has hardly any of many keys makes a bulk copy first, which leaves them little to
// find.
//
// Whatever these steps find goes to one Fetcher, which works beside them. So a repair that fails
// has done its part, and the next one finds less to do.
//
// It goes in turns, each of which may wait for the disk. Between two turns its owner makes the
// calls.
#ifndef SLIPSTREAM_NODE_REPAIR_REPAIR_H_
#define SLIPSTREAM_NODE_REPAIR_REPAIR_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/random.h"
#include "base/version.h"
#include "gossip/marks/marks.h"
#include "gossip/marks/token.h"
#include "merkle/audit_parts.h"
#include "merkle/reconcile.h"
#include "node/messages/peer_answer.h"
#include "node/messages/peer_messages.h"
#include "node/messages/reply.h"
#include "node/repair/fetcher.h"
#include "node/repair/hand_over.h"
#include "node/repair/lister.h"
#include "node/repair/repair_stats.h"
#include "node/store/repair_view.h"
#include "node/store/replica_store.h"
#include "node/store/scope.h"
#include "storage/entry.h"

namespace slipstream::node {

// A node makes one bulk copy in a life. It goes on when a repair begins again.
struct BulkCopy {
  bool is_under_way() const { return source != 0 && !is_over; }

  uint64_t source = 0;    // A node id; 0: it has not begun.
  int refusal_count = 0;  // Pages in a row that were refused for their scope.
  bool is_over = false;
};

// Not thread-safe: one turn at a time.
class Repair {
 public:
  enum class Purpose {
    kCatchUp,  // Gets what the peer has and this node's marks do not cover.
    kHealing,  // Gets all that the peer has, as this node has lost what its marks cover.
    kAudit,    // Compares the trees in any case, and mends the peer too. That needs no marks.
    kFull,     // A stale node takes the peer's state up to the floor, and discards the rest.
    kPooling,  // All voters are stale: gets all that the peer has, and discards nothing.
    kFullFromPooled,  // Like kFull, but the peer has pooled, so nothing is discarded.
    kUniting,         // After pooling: gets all that the peer has, also below the floor.
  };

  static bool IsOfStale(Purpose purpose) {
    return purpose == Purpose::kFull || purpose == Purpose::kFullFromPooled ||
           purpose == Purpose::kPooling;
  }

  struct Options {
    Purpose purpose = Purpose::kCatchUp;
    absl::Time began_at;
    PeerAnswerLimits limits;  // With the scope.
    absl::Duration call_timeout;
    absl::Duration interval;  // The unit of its pauses.
    // None: the repair gives no marks. The repair adapts them to its purpose.
    absl::optional<ListerOptions> list = {};
    bool finds_copy_begun = false;  // An earlier repair has begun the bulk copy.
    bool copies = false;            // It takes part in the bulk copy.
    // Set if an audit may be partial. Shared with the next audit, which goes on from there.
    std::shared_ptr<merkle::AuditParts> parts = nullptr;
    double part_share_min = 0;  // As in AuditParts::Situation.
  };

  struct PendingCall {
    PeerRequest request;
    storage::Lsn release_lsn = 0;
    bool is_for_copy = false;  // It goes to the source of the bulk copy.
    ReplyHandler handler;      // Only a turn may run it.
  };
  struct EndedCall {
    ReplyHandler handler;
    Reply<PeerResponse> reply;
  };

  // What the protocol knows when a turn begins.
  struct News {
    Moment at;
    std::vector<EndedCall> ended_calls;
    BulkCopy copy;
    bool is_peer_reachable = false;
    absl::Duration round_trip;
    uint64_t peer_key_count = 0;
    bool is_ready = false;  // This node.
    // Whether pushes will bring the last turn's `peer_held`; none if that was empty.
    absl::optional<bool> will_be_pushed = {};
  };

  struct Outcome {
    absl::Status error;          // Why it has ended early, if it has.
    absl::Status shortfall;      // Else why the node may still lack something that the peer has.
    bool has_marks = false;      // The node has all that the peer's marks cover.
    bool has_moved_all = false;  // Nothing that differed at the beginning was left as it is.
    bool was_of_use = false;     // Some record was new to one of the sides.
    // If it has the marks, these are the peer's, as in Lister.
    gossip::Marks marks = {};
    base::Hlc stable = 0;
    base::Hlc closed = 0;
  };

  // Where the repair stands after a turn.
  struct Progress {
    std::vector<PendingCall> calls = {};
    absl::Time next_turn = absl::InfinitePast();  // If no call ends before.
    bool is_over = false;
    Outcome outcome = {};  // Until it is over, only `was_of_use` is set.
    BulkCopy copy = {};
    gossip::Token peer_held = {};  // As Lister::held.
    // With this, a catch-up that begins again can skip its sample.
    absl::optional<ListEstimate> sampled = {};
    RepairStats traffic = {};  // The counts of repairs are left to the owner.
    uint64_t memory_bytes = 0;
    uint64_t unmoved_count = 0;  // About how many keys differ still.
  };

  // Reads nothing yet. `store` and `totals` must outlive the repair, which adds its traffic to
  // `totals` when it is destroyed.
  Repair(ReplicaStore* store, Options options, base::Random rng, RepairTotals* totals);
  ~Repair() { totals_.Add(traffic()); }
  Repair(const Repair&) = delete;
  Repair& operator=(const Repair&) = delete;

  Progress TakeTurn(News news);

 private:
  enum class Step { kBegin, kCopy, kSample, kSettle, kDescend, kList, kDone };

  // Makes a call. `on_response` takes the answer and returns a Status; `on_late` prepares to ask
  // for less.
  template <typename Request, typename OnResponse, typename OnLate>
  void Call(Request request, storage::Lsn release_lsn, OnResponse on_response, OnLate on_late);
  // Returns whether the repair goes on after a call has failed with `error`.
  bool Forgives(const absl::Status& error, absl::Time now);

  void Begin();
  void BeginList(ListerOptions list);
  // Makes the calls that can be made now. Returns whether the repair is over.
  bool Advance(absl::Time now);
  // Takes the search a step further. Returns false if it has to wait.
  bool Search(absl::Time now);
  // Asks for pages of the bulk copy. Returns whether that is over.
  bool Copy();
  // Ends the list if pushes have brought all that the peer held. Returns whether to wait for that.
  bool AwaitPushes(absl::Time now);
  void List(absl::Time now);
  bool Settle(absl::Time now);
  void BeginDescent(const base::KeyPrefix& top);
  void Descend(absl::Time now);
  absl::Status TakeFound(const Moment& at);
  void EndDescent();
  void Move(absl::Time now);
  // Makes the node vouch for no more than the peer does of the keys that it has in quarantine.
  absl::Status TakeQuarantine(absl::Time wall);
  Outcome End(absl::Time wall);
  RepairStats traffic() const;
  uint64_t EstimateUnmoved(uint64_t peer_key_count) const;
  bool was_of_use() const {
    return fetcher_.fetched().applied_count + hand_over_.handed().applied_count > 0;
  }
  size_t call_count() const { return open_call_count_ + calls_.size(); }

  ReplicaStore& store_;
  const Options options_;
  const Purpose purpose_ = options_.purpose;
  const Scope scope_ = *options_.limits.scope;
  base::Random rng_;
  RepairTotals& totals_;

  News news_;
  std::vector<PendingCall> calls_;  // Of this turn.
  size_t open_call_count_ = 0;      // Of earlier turns.
  bool must_descend_ = false;       // The trees are compared whatever the sample says.
  absl::optional<Lister> lister_;   // None: the repair gives no marks.
  RepairView view_;
  absl::optional<merkle::Reconciler> reconciler_;  // While it descends.
  Fetcher fetcher_;
  HandOver hand_over_;

  merkle::AuditParts* parts_ = nullptr;  // Null unless it is a partial audit.
  Step step_ = Step::kBegin;
  bool is_searching_ = false;  // A call of the search is under way.
  absl::optional<absl::Time> rests_until_;
  absl::Time moved_at_ = options_.began_at;   // When partial batches were last flushed.
  int late_count_ = 0;                        // Consecutive timeouts.
  uint64_t dirty_bucket_count_ = UINT64_MAX;  // At the last look whether settling gains.
  int settling_step_count_ = 0;
  bool needs_rest_ = false;
  uint64_t descent_bytes_ = 0;
  uint64_t applied_before_descent_ = 0;
  bool has_discarded_ = false;  // The current descent has discarded a key.
  bool was_descent_cut_ = false;
  bool is_peer_partial_ = false;  // The peer had keys in quarantine during the descent.
  QuarantinedKeys damaged_;       // This node's damaged keys when a full repair began.
  uint64_t round_trip_count_ = 0;
  uint64_t wire_bytes_ = 0;
  absl::Status error_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPAIR_REPAIR_H_
