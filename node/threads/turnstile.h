// Turnstile: lets calls begin in the order of their arrival, and only so many at a time. Unlike a
// CallGate it refuses none: they wait.
#ifndef SLIPSTREAM_NODE_THREADS_TURNSTILE_H_
#define SLIPSTREAM_NODE_THREADS_TURNSTILE_H_

#include <cstddef>
#include <deque>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/synchronization/mutex.h"

namespace slipstream::node {

// Thread-safe.
class Turnstile {
 public:
  explicit Turnstile(size_t weight_max) : weight_max_(weight_max) {}

  // Runs `begin`, which must be short, when the calls inside leave room for `weight`, or there are
  // none. The call is inside until Leave is told the same weight.
  void Enter(size_t weight, absl::AnyInvocable<void()> begin) ABSL_LOCKS_EXCLUDED(mutex_);
  void Leave(size_t weight) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Waiting {
    size_t weight;
    absl::AnyInvocable<void()> begin;
  };

  void Admit() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const size_t weight_max_;
  absl::Mutex mutex_;
  std::deque<Waiting> waiting_ ABSL_GUARDED_BY(mutex_);
  size_t weight_ ABSL_GUARDED_BY(mutex_) = 0;
  // One thread admits at a time. Else calls that end at once would recurse through the whole queue.
  bool is_admitting_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_TURNSTILE_H_
