// ClockLeaps: notices that the wall clock has leapt against the steady one. The peers would show
// that too, but only with their next answers, and a wrong clock may cut a node off from them.
#ifndef SLIPSTREAM_NODE_CLOCK_CLOCK_LEAPS_H_
#define SLIPSTREAM_NODE_CLOCK_CLOCK_LEAPS_H_

#include <atomic>
#include <cstdint>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

namespace slipstream::node {

// Thread-safe.
class ClockLeaps {
 public:
  // A step of up to `step_max` is no leap.
  explicit ClockLeaps(absl::Duration step_max) : step_max_(step_max) {}

  // Takes a reading of both clocks. Returns whether it is the first to show a leap.
  bool Observe(absl::Time wall, absl::Duration steady) ABSL_LOCKS_EXCLUDED(mutex_);

  // The sum of the leaps that nobody has taken into account yet; negative: back.
  absl::Duration pending() const { return absl::Milliseconds(pending_ms_.load()); }
  void Settle(absl::Duration leap) { pending_ms_ -= absl::ToInt64Milliseconds(leap); }

 private:
  static constexpr int64_t kUnknown = INT64_MIN;

  const absl::Duration step_max_;
  absl::Mutex mutex_;                          // Held to change the offset.
  std::atomic<int64_t> offset_ms_ = kUnknown;  // Of the wall clock from the steady one, about.
  std::atomic<int64_t> pending_ms_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_CLOCK_CLOCK_LEAPS_H_
