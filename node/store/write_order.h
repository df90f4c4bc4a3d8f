// WriteOrder: puts a node's own writes, which threads make side by side, in the order of their
// HLCs.
//
// A write is visible before its thread comes back from the engine, and one with a greater HLC may
// come back first. A mark given then would be a lie. So a write is released only when none that may
// have a smaller HLC is under way.
#ifndef SLIPSTREAM_NODE_STORE_WRITE_ORDER_H_
#define SLIPSTREAM_NODE_STORE_WRITE_ORDER_H_

#include <cstddef>
#include <deque>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "base/version.h"
#include "node/record/record_groups.h"
#include "storage/entry.h"

namespace slipstream::node {

// Own writes on their way to the peers.
struct PushBatch {
  // By the HLC of their first records; each is applied all or nothing. Empty: they are not pushed.
  RecordGroups groups;
  storage::Lsn release_lsn = 0;
  size_t bytes = 0;  // At least what `groups` take in messages.
  // The HLCs of the writes are after the one and up to the other. Once the batch is released, the
  // actor has no other write there.
  base::Hlc after = 0;
  base::Hlc through = 0;
};

// Thread-safe.
class WriteOrder {
 public:
  // Keeps records of `bytes_max` while they wait; writes beyond are released without theirs.
  explicit WriteOrder(size_t bytes_max) : bytes_max_(bytes_max) {}

  // A write begins whose HLCs will be above `floor`. End must follow.
  void Begin(base::Hlc floor) ABSL_LOCKS_EXCLUDED(mutex_);
  // It has made `batch`, whose `through` is 0 if it wrote nothing. Calls `release` for the batches
  // whose turn has come; each begins where the last ended. That is under the lock, to keep their
  // order.
  void End(base::Hlc floor, PushBatch batch, absl::FunctionRef<void(PushBatch)> release)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // Whether every write that has begun is released.
  bool is_idle() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Waits for the writes under way that may have an HLC up to `hlc`. Returns the greatest HLC of a
  // write that has ended.
  base::Hlc AwaitWritten(base::Hlc hlc) const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  base::Hlc LeastFloor() const ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  void Insert(PushBatch batch) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const size_t bytes_max_;
  mutable absl::Mutex mutex_;
  std::vector<base::Hlc> floors_ ABSL_GUARDED_BY(mutex_);  // Of the writes under way.
  std::deque<PushBatch> ended_ ABSL_GUARDED_BY(mutex_);    // Rising; no two overlap.
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;               // Theirs.
  base::Hlc released_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_WRITE_ORDER_H_
