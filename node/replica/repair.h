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
#ifndef SLIPSTREAM_NODE_REPLICA_REPAIR_H_
#define SLIPSTREAM_NODE_REPLICA_REPAIR_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/node_summary.h"
#include "merkle/audit_parts.h"
#include "merkle/reconcile.h"
#include "node/replica/calls.h"
#include "node/replica/fetcher.h"
#include "node/replica/hand_over.h"
#include "node/replica/lister.h"
#include "node/replica/protocol_state.h"
#include "node/replica/replica_types.h"
#include "node/store/repair_view.h"
#include "node/store/scope.h"
#include "storage/entry.h"

namespace slipstream::node {

// Whether a bulk copy is under way, or a catch-up from that member would begin one.
bool IsBulkCopyDue(const ProtocolState& state, gossip::NodeId node_id);

// Not thread-safe; owned by the Repairer, which destroys it when its member has gone.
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

  struct Outcome {
    absl::Status error;          // Why it has ended early, if it has.
    absl::Status shortfall;      // Else why the node may still lack something that the peer has.
    bool has_marks = false;      // The node has taken the peer's marks over.
    bool has_moved_all = false;  // Nothing that differed at the beginning was left as it is.
    bool was_of_use = false;     // Some record was new to one of the sides.
    base::Hlc closed = 0;        // With the marks: the peer's closed timestamp, if it was ready.
  };

  // `state` must outlive the repair. Except in an audit, the member must be present in PeerMarks.
  // `sampled` comes from the catch-up that this one restarts, if any.
  Repair(ProtocolState* state, gossip::NodeId node_id, Purpose purpose, absl::Time now,
         absl::optional<ListEstimate> sampled = absl::nullopt);

  // Makes an audit that has yet to advance a partial one, which gives no marks. `parts` has begun,
  // and must outlive the repair.
  void LimitTo(merkle::AuditParts* parts);

  // Makes the calls that can be made now. Returns the outcome when it is over.
  absl::optional<Outcome> Advance(const Moment& moment);
  // When Advance is due even if no reply comes.
  absl::Time next_tick() const { return rests_until_.value_or(absl::InfiniteFuture()); }

  gossip::NodeId node_id() const { return node_id_; }
  Purpose purpose() const { return purpose_; }
  absl::Time began_at() const { return began_at_; }
  // Returns the estimate with which a restarted catch-up can skip its sample.
  absl::optional<ListEstimate> sampled() const;
  // Returns the traffic so far. The counts of repairs are left to the owner.
  RepairStats traffic() const;
  uint64_t memory_bytes() const { return fetcher_.memory_bytes(); }
  // About how many keys differ still, if the peer has `peer_key_count`.
  uint64_t EstimateUnmoved(uint64_t peer_key_count) const;

 private:
  enum class Step { kCopy, kSample, kSettle, kDescend, kList, kDone };

  // Makes a call. `on_response` takes the answer and returns a Status; `on_late` prepares to ask
  // for less.
  template <typename Request, typename OnResponse, typename OnLate>
  void Call(Request request, storage::Lsn release_lsn, OnResponse on_response, OnLate on_late);
  // Returns whether the repair goes on after a call has failed with `error`.
  bool Forgives(const absl::Status& error, absl::Time now);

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
  bool is_of_stale() const {
    return purpose_ == Purpose::kFull || purpose_ == Purpose::kFullFromPooled ||
           purpose_ == Purpose::kPooling;
  }

  ProtocolState& state_;
  const gossip::NodeId node_id_;
  const Purpose purpose_;
  const absl::Time began_at_;
  const Scope scope_;
  const bool must_descend_;  // The trees are compared whatever the sample says.
  Conversation conversation_;
  absl::optional<Lister> lister_;  // None: the repair gives no marks.
  RepairView view_;
  absl::optional<merkle::Reconciler> reconciler_;  // While it descends.
  Fetcher fetcher_;
  HandOver hand_over_;

  merkle::AuditParts* parts_ = nullptr;  // Null unless it is a partial audit.
  Step step_ = Step::kSample;
  bool is_searching_ = false;  // A call of the search is under way.
  absl::optional<absl::Time> rests_until_;
  absl::Time moved_at_ = began_at_;           // When partial batches were last flushed.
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

#endif  // SLIPSTREAM_NODE_REPLICA_REPAIR_H_
