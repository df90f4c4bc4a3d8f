// PushGathering: decides when the writes that are queued for the peers leave.
//
// Each push costs every member a message and a sync, however little it holds. So under a steady
// load, writes that nobody awaits wait a moment for each other. The rules are in
// docs/internals/replication.md, "Pushes".
#ifndef SLIPSTREAM_NODE_REPLICA_PUSH_GATHERING_H_
#define SLIPSTREAM_NODE_REPLICA_PUSH_GATHERING_H_

#include <cstddef>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/version.h"
#include "node/store/write_order.h"

namespace slipstream::node {

// Thread-safe. `now` never goes back.
class PushGathering {
 public:
  static constexpr absl::Duration kTimeMax = absl::Milliseconds(5);
  // A load is steady once writes have come at so many moments, with no longer pause between them.
  static constexpr int kSteadyCount = 8;
  static constexpr absl::Duration kSteadyPauseMax = absl::Milliseconds(20);
  // So much is worth a push. A peer would take many more writes for a bulk load, and cache none.
  static constexpr size_t kGroupsMax = 32;
  static constexpr size_t kBytesMax = 64 << 10;
  // Nothing gathers for so long after a peer has asked, so that it need not ask for each write.
  static constexpr absl::Duration kHurryTime = absl::Milliseconds(100);

  explicit PushGathering(size_t queue_bytes_max);

  // Each of these two returns whether Release must be called before next_release().
  bool OnQueued(const PushBatch& batch) ABSL_LOCKS_EXCLUDED(mutex_);
  bool OnAskedByPeer() ABSL_LOCKS_EXCLUDED(mutex_);

  // Somebody waits for the writes up to `hlc`, which may have yet to be queued.
  void OnAwaited(base::Hlc hlc) ABSL_LOCKS_EXCLUDED(mutex_);
  // Nothing gathers from now on.
  void Stop() { OnAwaited(~base::Hlc{0}); }

  // Returns whether there are writes that leave now. Those are all that were queued so far.
  bool Release(absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Time next_release() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  // The writes that were queued since the last release.
  struct Held {
    size_t batch_count = 0;
    size_t group_count = 0;
    size_t bytes = 0;
    base::Hlc after = 0;                        // Of the first batch.
    bool has_gap = false;                       // The peers must be told of it.
    absl::Time until = absl::InfiniteFuture();  // Set when Release first sees them.
  };

  bool IsUrgent() const ABSL_SHARED_LOCKS_REQUIRED(mutex_);

  const size_t bytes_max_;
  mutable absl::Mutex mutex_;
  Held held_ ABSL_GUARDED_BY(mutex_);
  base::Hlc awaited_ ABSL_GUARDED_BY(mutex_) = 0;
  bool is_asked_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Time hurries_until_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  absl::Time released_at_ ABSL_GUARDED_BY(mutex_) = absl::InfinitePast();
  int steady_count_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_PUSH_GATHERING_H_
