// How long a mirror pauses between two runs.
#ifndef SLIPSTREAM_NODE_MIRROR_PAUSES_H_
#define SLIPSTREAM_NODE_MIRROR_PAUSES_H_

#include <algorithm>

#include "absl/time/time.h"
#include "node/mirror/mirror_state.h"

namespace slipstream::node {

inline constexpr absl::Duration kFirstPause = absl::Milliseconds(200);
inline constexpr int kCostlyPauseFactor = 12;
inline constexpr double kRefusalGrowth = 1.25;

enum class RunFailure {
  kCheap,
  kCostly,   // It failed while it caught up, so the hub has worked in vain.
  kRefused,  // Only somebody's deed will end it.
};

inline absl::Duration DoubledPause(absl::Duration last, absl::Duration most) {
  return std::min(std::max(2 * last, kFirstPause), most);
}

// Returns the pause that follows `last` while the hub refuses. It grows more slowly once it is
// long, and so stays below a third of the time for which the refusal has lasted.
inline absl::Duration PauseAfterRefusal(absl::Duration last, const MirrorOptions& options) {
  if (last < options.pause_max) return DoubledPause(last, options.pause_max);
  return std::min(kRefusalGrowth * last, options.refusal_pause_max);
}

// Returns the pause after `failure`, where `last` followed `last_failure`. Beyond `pause_max` a
// pause grows only while the runs fail alike: a hub that recovers fails in another way first.
inline absl::Duration PauseAfter(RunFailure failure, absl::Duration last, RunFailure last_failure,
                                 const MirrorOptions& options) {
  if (failure == RunFailure::kCheap || failure != last_failure)
    return DoubledPause(last, options.pause_max);
  if (failure == RunFailure::kRefused) return PauseAfterRefusal(last, options);
  return DoubledPause(last, kCostlyPauseFactor * options.pause_max);
}

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_PAUSES_H_
