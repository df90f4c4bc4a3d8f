// KeyQueues: lets the updates of a key take turns at this node. Run together, all but one of them
// would meet a conflict: a slow one would never commit, and a serial one would pay two round trips.
#ifndef SLIPSTREAM_NODE_REDIS_KEY_QUEUES_H_
#define SLIPSTREAM_NODE_REDIS_KEY_QUEUES_H_

#include <cstddef>
#include <list>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/span.h"

namespace slipstream::node::redis {

// Thread-safe.
class KeyQueues {
 public:
  // Another thread may enter right afterwards. That costs it one conflict.
  bool IsTaken(absl::string_view key) const ABSL_LOCKS_EXCLUDED(mutex_);

  // Runs `begin` when all who came earlier for any of these keys have left, on the thread of the
  // last one; at once if there is nobody. The keys must differ, and `begin` must not call Leave.
  void Enter(absl::Span<const std::string> keys, absl::AnyInvocable<void()> begin)
      ABSL_LOCKS_EXCLUDED(mutex_);
  void Leave(absl::Span<const std::string> keys) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  // It joins all its queues in one step, so no two can wait for each other.
  struct Waiter {
    absl::AnyInvocable<void()> begin;
    size_t lacking_count = 0;
  };

  mutable absl::Mutex mutex_;
  absl::flat_hash_map<std::string, std::list<std::shared_ptr<Waiter>>> queues_
      ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_KEY_QUEUES_H_
