#include "node/threads/stall_watch.h"

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "node/service/host.h"

namespace slipstream::node {
namespace {

absl::Duration AtMs(int64_t ms) { return absl::Hours(1) + absl::Milliseconds(ms); }

TEST(StallWatchTest, KnowsOfAStallBeforeTheNextBeatAndHoldsCallsUntilItIsAwake) {
  StallWatch watch;
  watch.Beat(AtMs(0));
  watch.Beat(AtMs(250));
  EXPECT_EQ(watch.TimeAwake(AtMs(500)), absl::InfiniteDuration());
  EXPECT_EQ(watch.TimeAwake(AtMs(3000)), absl::ZeroDuration());
  bool has_run = false;
  watch.RunWhenAwake([&has_run](const absl::Status&) { has_run = true; });
  watch.Beat(AtMs(3001));
  watch.Beat(AtMs(3251));
  EXPECT_FALSE(has_run);
  EXPECT_EQ(watch.TimeAwake(AtMs(3301)), absl::Milliseconds(300));
  watch.Beat(AtMs(3001) + Host::kWakingTime);
  EXPECT_TRUE(has_run);
}

TEST(StallWatchTest, HoldsNothingOnceItHasStopped) {
  StallWatch watch;
  watch.Beat(AtMs(0));
  int run_count = 0;
  watch.RunWhenAwake([&run_count](const absl::Status&) { ++run_count; });
  watch.Stop();
  watch.RunWhenAwake([&run_count](const absl::Status&) { ++run_count; });
  EXPECT_EQ(run_count, 2);
  EXPECT_EQ(watch.TimeAwake(AtMs(3000)), absl::InfiniteDuration());
}

}  // namespace
}  // namespace slipstream::node
