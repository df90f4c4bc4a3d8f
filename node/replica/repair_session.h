// RepairSession: one reconciliation with one peer, from the first request to the last record.
//
// It compares the trees, fetches what the peer has newer and hands over what this side has newer,
// one call under way at a time. Records are moved as soon as enough of them are known for a call:
// so a session that fails has done something, and the next one finds less to do. It has no
// transport: its owner sends what Next returns and brings the answer. How trees are compared:
// docs/merkle.md.
#ifndef SLIPSTREAM_NODE_REPLICA_REPAIR_SESSION_H_
#define SLIPSTREAM_NODE_REPLICA_REPAIR_SESSION_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/random.h"
#include "merkle/reconcile.h"
#include "node/replica/peer_answer.h"
#include "node/replica/peer_messages.h"
#include "node/replica/repair_view.h"
#include "node/replica/replica_types.h"
#include "node/store/replica_store.h"
#include "storage/entry.h"

namespace slipstream::node {

// Not thread-safe; owned by the replica's protocol path.
class RepairSession {
 public:
  // `store` must outlive the session; `rng` is used here only.
  RepairSession(ReplicaStore* store, const PeerAnswerLimits& limits, base::Random* rng);

  struct Step {
    PeerRequest request;
    storage::Lsn release_lsn = 0;
  };
  // Returns the next request; none: the session is complete. The last one has been answered.
  absl::optional<Step> Next();

  // Takes the answer to the last request. INVALID_ARGUMENT (MESSAGE_INVALID) if it does not fit it,
  // or what the engine returns: the session is then over. What was applied stays.
  absl::Status OnResponse(const PeerResponse& response, const WireBytes& bytes, absl::Time now);
  // The last request got no answer but `error`. Returns OK if the session goes on: the peer was
  // late, and Next asks for less. Else `error`: it is over.
  absl::Status OnNoResponse(const absl::Status& error, const WireBytes& bytes);

  // What was moved up to now; that the session itself is one, its owner counts.
  const RepairStats& traffic() const { return traffic_; }
  // Whether some record was new to one of the sides.
  bool was_of_use() const { return was_of_use_; }
  // Whether nothing that was found to differ was left as it is. Asked when the session is complete.
  bool has_moved_all() const { return !left_some_ && !reconciler_.was_cut(); }
  // About how many keys differ still, of two copies of `key_count` keys: those that were found and
  // whose records are yet to be moved, and all in subtrees that differ and are yet to be looked
  // into.
  uint64_t EstimateUnmoved(uint64_t key_count) const;

 private:
  absl::optional<Step> NextFetch();
  absl::optional<Step> NextPush();
  absl::Status OnReconciled(const merkle::ReconcileResponse& response, absl::Time now);
  absl::Status OnFetched(const FetchRecordsResponse& response, absl::Time now);
  absl::Status OnPushed(const PushRecordsResponse& response);
  // Counts the messages of one call, `record_bytes` of which were keys and values.
  void CountBytes(const WireBytes& bytes, uint64_t record_bytes);

  ReplicaStore* const store_;
  const PeerAnswerLimits limits_;
  RepairView view_;
  merkle::Reconciler reconciler_;
  std::deque<merkle::EntrySummary> needed_;
  std::deque<base::KeyId> offered_;

  // The call under way: a fetch or a push if one of these is not empty.
  std::vector<merkle::EntrySummary> asked_;  // In the order of the request.
  std::vector<base::KeyId> pushed_;
  uint64_t pushed_record_bytes_ = 0;  // Keys and values.

  // How many records the next call moves at most: adapts to how many the last fetch brought, so
  // that large records do not make every request repeat a long list, and to a peer that is slow.
  size_t move_count_;
  size_t move_count_max_;
  int late_answer_count_ = 0;  // In a row.
  RepairStats traffic_;
  bool was_of_use_ = false;
  bool left_some_ = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_REPAIR_SESSION_H_
