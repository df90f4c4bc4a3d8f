// ConnectionMemory: one bound on the requests and replies that the connections of all loops hold.
// Beyond it those that hold most are closed, so that the others go on.
#ifndef SLIPSTREAM_NODE_REDIS_PORT_CONNECTION_MEMORY_H_
#define SLIPSTREAM_NODE_REDIS_PORT_CONNECTION_MEMORY_H_

#include <cstddef>
#include <cstdint>
#include <functional>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/synchronization/mutex.h"

namespace slipstream::node::redis {

// Thread-safe.
class ConnectionMemory {
 public:
  // `evict` is to close the connection. It runs once at most, on any thread.
  void Add(int64_t id, std::function<void()> evict) ABSL_LOCKS_EXCLUDED(mutex_);
  void Remove(int64_t id) ABSL_LOCKS_EXCLUDED(mutex_);

  // Notes what a connection holds now. One that was evicted counts no more.
  void Set(int64_t id, size_t bytes) ABSL_LOCKS_EXCLUDED(mutex_);
  // Evicts connections until the others hold `bytes_max` at most.
  void ShedTo(size_t bytes_max) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Account {
    std::function<void()> evict;
    size_t bytes = 0;
  };

  absl::Mutex mutex_;
  absl::flat_hash_map<int64_t, Account> accounts_ ABSL_GUARDED_BY(mutex_);
  size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_PORT_CONNECTION_MEMORY_H_
