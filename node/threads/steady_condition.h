// SteadyCondition: timed waits under an absl::Mutex, by the steady clock. The mutex's own end when
// the wall clock gets there: an hour late if that was set back by an hour meanwhile.
#ifndef SLIPSTREAM_NODE_THREADS_STEADY_CONDITION_H_
#define SLIPSTREAM_NODE_THREADS_STEADY_CONDITION_H_

#include <condition_variable>
#include <mutex>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

namespace slipstream::node {

// Thread-safe.
class SteadyCondition {
 public:
  // Waits until `condition` holds, for `timeout` at most, and returns whether it does. `mutex` is
  // free meanwhile. Unlike the mutex's own waits, this one looks again only after a Notify.
  bool Await(absl::Mutex* mutex, const absl::Condition& condition, absl::Duration timeout)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex);

  // Lets those who wait look again. To be called after each change that they may wait for. Under
  // their mutex, unless this object is sure to outlive the call; that spares them a wait for the
  // mutex.
  void Notify();

 private:
  // Held from before a waiter frees its own mutex until it waits, so that it misses no Notify.
  std::mutex wait_mutex_;
  std::condition_variable changed_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_STEADY_CONDITION_H_
