// StallWatch: notices that the whole process has stood still, as in a pause of its machine.
//
// Its clients have timed out meanwhile, and may have saved newer values at another node. Their old
// requests are still in this node's sockets, with the news that they have gone right behind. So
// writes wait for a moment after a stall, until that news has been read.
#ifndef SLIPSTREAM_NODE_THREADS_STALL_WATCH_H_
#define SLIPSTREAM_NODE_THREADS_STALL_WATCH_H_

#include <atomic>
#include <cstdint>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "node/service/host.h"

namespace slipstream::node {

// Thread-safe. Each `now` is an Uptime, so a wall clock that is set is no stall.
class StallWatch {
 public:
  // A longer time between two beats is a stall.
  static constexpr absl::Duration kStallMin = Host::kStallMin;

  // To be called some times a second, by one thread that never waits for anything else.
  void Beat(absl::Duration now) ABSL_LOCKS_EXCLUDED(mutex_);
  // No more beats follow.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);

  // As those of Host. A stall counts from before the beat that finds it.
  absl::Duration TimeAwake(absl::Duration now) const;
  void RunWhenAwake(Then then) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void Release() ABSL_LOCKS_EXCLUDED(mutex_);

  static constexpr int64_t kNever = INT64_MIN;
  std::atomic<int64_t> beat_at_ms_ = kNever;
  std::atomic<int64_t> woke_at_ms_ = kNever;

  absl::Mutex mutex_;
  std::vector<Then> waiting_ ABSL_GUARDED_BY(mutex_);  // The gate of calls bounds them.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_STALL_WATCH_H_
