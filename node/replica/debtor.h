// Debtor: joins gossip::Debt to the replica. It notices stalls, has the debt fetched, and tells any
// thread what the debt is now. The rules: docs/internals/replication.md, "Debt".
#ifndef SLIPSTREAM_NODE_REPLICA_DEBTOR_H_
#define SLIPSTREAM_NODE_REPLICA_DEBTOR_H_

#include <atomic>
#include <cstdint>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "gossip/marks/debt.h"
#include "gossip/marks/debt_kind.h"
#include "node/messages/reply.h"
#include "node/replica/cluster_view.h"
#include "node/replica/protocol_state.h"

namespace slipstream::node {

// Not thread-safe except where noted; owned by ReplicaProtocol.
class Debtor {
 public:
  // `state` must outlive this object.
  explicit Debtor(ProtocolState* state) : state_(*state) {}

  // Each step of the protocol begins with the first of these, and ends with the second.
  void BeginStep(const Moment& moment) ABSL_LOCKS_EXCLUDED(mutex_);
  void EndStep(const Moment& moment);
  // Asks for the catch-ups that pay the debt.
  void Review(const Moment& moment);
  // Fills in what `view`, which has its `relieved`, says of the debt.
  void Describe(absl::Time now, ClusterView& view) const;
  // `view` has just become the latest.
  void Publish(const ClusterView& view);
  absl::Time next_tick() const { return next_tick_; }

  // The rest is thread-safe.

  // Returns the debt at the wall clock's time `wall`. ClusterView::debt is no older afterwards.
  gossip::DebtKind DebtAt(absl::Time wall) const;
  bool is_blank() const { return is_blank_.load(); }
  bool may_have_orphans() const { return may_have_orphans_.load(); }
  // Adds a hard debt, which counts from now on.
  void Owe(gossip::MemberWrites writes) ABSL_LOCKS_EXCLUDED(mutex_);
  // As Debt::OnSoftWaitInVain.
  void NoteSoftWaitInVain();
  void OnMarksRisen() {
    if (kind_.load() != gossip::DebtKind::kNone) state_.is_tick_due = true;
  }

 private:
  void HurryAwaited(absl::Time now);
  // Keeps what is hard and owed to members that have just gone out of reach.
  void NoteLapses(absl::Time now);
  // Whether the node, without a majority, still lacks some of that, and may not be cut off after
  // all. On a thin link its own catch-up makes the answers late, while the voters' calls arrive.
  bool MayBeMerelyCongested(absl::Time now) const;

  ProtocolState& state_;
  absl::Time next_tick_ = absl::InfiniteFuture();
  uint64_t clock_era_ = 0;
  gossip::Token lapsed_;  // Since the node has last reached a majority.
  absl::Time lapsed_at_ = absl::InfinitePast();
  bool is_holding_ = false;  // As MayBeMerelyCongested, at the last Review.
  size_t taken_count_ = 0;   // Of the debts that this step has taken from `new_debts_`.

  std::atomic<gossip::DebtKind> kind_ = gossip::DebtKind::kUnknown;
  std::atomic<bool> is_blank_ = false;
  std::atomic<bool> may_have_orphans_ = false;
  // Unix time. If the protocol has taken no step by then, the node has stood still.
  std::atomic<int64_t> awake_until_ms_ = INT64_MAX;
  std::atomic<size_t> unpublished_count_ = 0;  // Of the calls of Owe.
  std::atomic<bool> has_waited_in_vain_ = false;
  absl::Mutex mutex_;
  std::vector<gossip::MemberWrites> new_debts_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_DEBTOR_H_
