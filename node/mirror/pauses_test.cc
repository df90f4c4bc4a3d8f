#include "node/mirror/pauses.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

constexpr RunFailure kRunFailures[] = {RunFailure::kCheap, RunFailure::kCostly,
                                       RunFailure::kRefused};

// Returns the last pause of runs that have failed alike for an hour.
absl::Duration PauseAfterAnHourOf(RunFailure failure) {
  absl::Duration pause;
  for (absl::Duration lasted; lasted < absl::Hours(1); lasted += pause)
    pause = PauseAfter(failure, pause, failure, MirrorOptions());
  return pause;
}

TEST(PausesTest, EachKindOfFailureHasItsLongestPause) {
  const MirrorOptions options;
  EXPECT_EQ(PauseAfterAnHourOf(RunFailure::kCheap), options.pause_max);
  EXPECT_EQ(PauseAfterAnHourOf(RunFailure::kCostly), 12 * options.pause_max);
  EXPECT_EQ(PauseAfterAnHourOf(RunFailure::kRefused), options.refusal_pause_max);
}

// As when the full disks of a hub get room one by one, and the last node sends its watchers away.
TEST(PausesTest, AnotherKindOfFailureInheritsNoLongPause) {
  const MirrorOptions options;
  for (const RunFailure before : kRunFailures) {
    for (const RunFailure failure : kRunFailures) {
      if (failure == before) continue;
      EXPECT_EQ(PauseAfter(failure, PauseAfterAnHourOf(before), before, options),
                options.pause_max);
    }
  }
}

}  // namespace
}  // namespace slipstream::node
