// LateWakes: lets a thread that serves many clients in one round wake other threads once, at the
// end of that round. Each wake costs a switch between threads, and the woken one then finds more to
// do.
#ifndef SLIPSTREAM_NODE_THREADS_ROUND_LATE_WAKES_H_
#define SLIPSTREAM_NODE_THREADS_ROUND_LATE_WAKES_H_

#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"

namespace slipstream::node {

// Its life is the round, in which its thread must wait for none of the others. Not thread-safe; a
// thread has one at a time.
class LateWakes {
 public:
  // In a long round, the next call of Run makes the wakes that have waited so long.
  static constexpr absl::Duration kDelayMax = absl::Microseconds(500);

  // `now` reads a steady clock.
  explicit LateWakes(absl::Duration (*now)());
  ~LateWakes();
  LateWakes(const LateWakes&) = delete;
  LateWakes& operator=(const LateWakes&) = delete;

  // Whether the calling thread is in a round.
  static bool IsOn();
  // Runs `wake` at once, unless that is so. Of the wakes of one `sleeper`, the first stands for
  // all.
  static void Run(const void* sleeper, absl::AnyInvocable<void()> wake);

 private:
  void RunAll();

  absl::InlinedVector<std::pair<const void*, absl::AnyInvocable<void()>>, 2> wakes_;
  absl::Duration (*const now_)();
  absl::Duration due_at_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_ROUND_LATE_WAKES_H_
