// PushQueue: new writes on their way to one peer.
//
// Bounded, and best effort: what does not fit, or was queued for a peer that went away, is given
// up and left to catch-up. Each load says which stretch of the writes it is.
#ifndef SLIPSTREAM_NODE_REPLICA_PUSH_QUEUE_H_
#define SLIPSTREAM_NODE_REPLICA_PUSH_QUEUE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/version.h"
#include "gossip/backpressure.h"
#include "node/messages/peer_messages.h"
#include "node/record/record_groups.h"
#include "node/store/write_order.h"
#include "storage/engine.h"
#include "storage/entry.h"

namespace slipstream::node {

// Returns what `result` says became of the mutation at `index`. It views that mutation's bytes.
RecordRef RecordWritten(absl::Span<const storage::Mutation> mutations,
                        const storage::WriteResult& result, size_t index);

// Makes the batch for what `result` says became of `mutations`.
PushBatch MakePushBatch(absl::Span<const storage::Mutation> mutations, storage::Atomicity atomicity,
                        const storage::WriteResult& result, storage::Lsn release_lsn);

// The same from WriteResult::stored. Only a transaction or a single record makes a group of more
// than `group_bytes_max`.
PushBatch MakeStoredBatch(absl::string_view stored, size_t group_bytes_max,
                          storage::Lsn release_lsn);

// A call's worth of what was queued.
struct PushLoad {
  PushRecordsRequest request;
  storage::Lsn release_lsn = 0;
  uint64_t record_count = 0;
  size_t bytes = 0;
};

// Thread-safe.
class PushQueue {
 public:
  // Holds at most `queue_bytes_max`. No load exceeds `message_bytes_max` unless one record does.
  PushQueue(size_t queue_bytes_max, size_t message_bytes_max)
      : queue_bytes_max_(queue_bytes_max), message_bytes_max_(message_bytes_max) {}

  // Starts to take batches.
  void Open();
  // Stops taking batches, drops the queued records, and returns their number.
  uint64_t Close() ABSL_LOCKS_EXCLUDED(mutex_);
  // Whether batches are taken. Cheap, for a writer to ask before it makes one.
  bool is_open() const { return is_open_.load(std::memory_order_relaxed); }

  // Queues `batch` and returns how many of its records were dropped instead: all if the queue is
  // full, else the groups of several records that exceed a message. A closed queue ignores the
  // batch and returns 0. Batches must come in HLC order. The queues of all peers share one batch.
  uint64_t Add(const std::shared_ptr<const PushBatch>& batch) ABSL_LOCKS_EXCLUDED(mutex_);

  // Takes out as many of the oldest groups as a message and `bytes_target` hold, and one at least;
  // none if nothing is queued. A load ends at a gap. Its stretch has no actor and no base.
  absl::optional<PushLoad> Take(size_t bytes_target = SIZE_MAX) ABSL_LOCKS_EXCLUDED(mutex_);

  size_t bytes() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Long if the queue is more than half full.
  gossip::Backlog backlog() const ABSL_LOCKS_EXCLUDED(mutex_);

  // Returns whether writes have missed the queue since the last call, as it was closed or gave them
  // up.
  bool TakeGap() { return has_gap_.exchange(false); }

 private:
  bool FitsMessage(const RecordGroups::Group& group) const;

  const size_t queue_bytes_max_;
  const size_t message_bytes_max_;
  std::atomic<bool> is_open_ = false;
  std::atomic<bool> has_gap_ = false;
  mutable absl::Mutex mutex_;
  base::Hlc passed_ ABSL_GUARDED_BY(mutex_) =
      0;  // The greatest HLC that was taken, or will not be.
  std::deque<std::shared_ptr<const PushBatch>> batches_ ABSL_GUARDED_BY(mutex_);
  size_t group_index_ ABSL_GUARDED_BY(mutex_) = 0;  // The first of batches_.front() not yet taken.
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;        // The total size of `batches_`.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_PUSH_QUEUE_H_
