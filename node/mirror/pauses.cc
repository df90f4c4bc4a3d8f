#include "node/mirror/pauses.h"

#include <algorithm>

#include "absl/time/time.h"

namespace slipstream::node {
namespace {

constexpr int kCostlyPauseFactor = 12;
constexpr double kRefusalGrowth = 1.25;

absl::Duration DoubledPause(absl::Duration last, absl::Duration most) {
  return std::min(std::max(2 * last, kFirstPause), most);
}

}  // namespace

absl::Duration PauseAfterRefusal(absl::Duration last, const MirrorOptions& options) {
  if (last < options.pause_max) return DoubledPause(last, options.pause_max);
  return std::min(kRefusalGrowth * last, options.refusal_pause_max);
}

absl::Duration PauseAfter(RunFailure failure, absl::Duration last, RunFailure last_failure,
                          const MirrorOptions& options) {
  if (failure == RunFailure::kCheap || failure != last_failure)
    return DoubledPause(last, options.pause_max);
  if (failure == RunFailure::kRefused) return PauseAfterRefusal(last, options);
  return DoubledPause(last, kCostlyPauseFactor * options.pause_max);
}

}  // namespace slipstream::node
