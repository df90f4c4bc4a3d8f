// Waiter: takes the waits of clients from any thread, and ends them on the protocol path. When a
// wait is over is decided in gossip/marks/waits.h.
#ifndef SLIPSTREAM_NODE_REPLICA_WAITER_H_
#define SLIPSTREAM_NODE_REPLICA_WAITER_H_

#include <atomic>
#include <cstddef>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "gossip/marks/waits.h"
#include "node/replica/protocol_state.h"
#include "node/replica/pusher.h"

namespace slipstream::node {

// Not thread-safe except where noted; owned by ReplicaProtocol.
class Waiter {
 public:
  // Both must outlive this object.
  Waiter(ProtocolState* state, Pusher* pusher) : state_(*state), pusher_(*pusher) {}

  // Queues the new waits, and hurries the pushes that they wait for.
  void Tick(absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);
  // Ends the waits that are over.
  void Advance(absl::Time now, gossip::Answers& answers);
  // The deadline that LimitWaits sets for all calls that were waiting at the last Tick.
  absl::Time end() const { return end_; }

  // The rest is thread-safe, and makes a tick due.

  // As Replica's methods of the same names.
  void Await(gossip::Wait wait) ABSL_LOCKS_EXCLUDED(mutex_);
  void LimitWaits(absl::Duration timeout) ABSL_LOCKS_EXCLUDED(mutex_);
  void OnMarksRisen() {
    if (wait_count_.load() > 0) state_.is_tick_due = true;
  }

 private:
  ProtocolState& state_;
  Pusher& pusher_;
  absl::Time end_ = absl::InfiniteFuture();
  std::atomic<size_t> wait_count_ = 0;
  absl::Mutex mutex_;
  std::vector<gossip::Wait> new_waits_ ABSL_GUARDED_BY(mutex_);
  absl::Duration timeout_max_ ABSL_GUARDED_BY(mutex_) = absl::InfiniteDuration();
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_WAITER_H_
