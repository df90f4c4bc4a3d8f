#include "gossip/backpressure.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

constexpr absl::Time kStart = absl::FromUnixSeconds(1'700'000'000);
constexpr absl::Duration kPatience = Backpressure::kPatiencePerTurn;

TEST(BackpressureTest, WaitsOnlyWhileTheBacklogIsLong) {
  Backpressure pressure;
  EXPECT_FALSE(pressure.Observe(Backlog::kShort, 1, kStart));
  EXPECT_TRUE(pressure.Observe(Backlog::kLong, 1, kStart));
  EXPECT_EQ(pressure.next_tick(), kStart + kPatience);
  EXPECT_FALSE(pressure.Observe(Backlog::kShort, 1, kStart + kPatience / 2));
  EXPECT_EQ(pressure.next_tick(), absl::InfiniteFuture());
  EXPECT_TRUE(pressure.Observe(Backlog::kLong, 1, kStart + kPatience));
}

TEST(BackpressureTest, GivesUpOnAPeerThatStaysBehindUntilItHasCaughtUp) {
  Backpressure pressure;
  EXPECT_TRUE(pressure.Observe(Backlog::kLong, 1, kStart));
  EXPECT_TRUE(pressure.Observe(Backlog::kLong, 1, kStart + kPatience / 2));
  const absl::Time late = kStart + kPatience;
  EXPECT_FALSE(pressure.Observe(Backlog::kLong, 1, late));
  EXPECT_FALSE(pressure.Observe(Backlog::kShort, 1, late));
  EXPECT_FALSE(pressure.Observe(Backlog::kLong, 1, late));
  EXPECT_FALSE(pressure.Observe(Backlog::kNone, 1, late));
  EXPECT_TRUE(pressure.Observe(Backlog::kLong, 1, late));
}

TEST(BackpressureTest, IsMorePatientAmongManyPeersUpToABound) {
  Backpressure some;
  some.Observe(Backlog::kLong, 2, kStart);
  EXPECT_EQ(some.next_tick(), kStart + 2 * kPatience);
  Backpressure many;
  many.Observe(Backlog::kLong, 21, kStart);
  EXPECT_EQ(many.next_tick(), kStart + Backpressure::kPatienceMax);
}

}  // namespace
}  // namespace slipstream::gossip
