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

TEST(BackpressureTest, GivesUpOnAPeerThatTakesNothingUntilItsQueueIsEmpty) {
  Backpressure pressure;
  EXPECT_TRUE(pressure.Observe(Backlog::kLong, 1, kStart));
  EXPECT_TRUE(pressure.Observe(Backlog::kLong, 1, kStart + kPatience / 2));
  const absl::Time late = kStart + kPatience;
  EXPECT_FALSE(pressure.Observe(Backlog::kLong, 1, late));
  EXPECT_FALSE(pressure.Observe(Backlog::kShort, 1, late));
  EXPECT_FALSE(pressure.Observe(Backlog::kLong, 1, late));
  EXPECT_FALSE(pressure.Observe(Backlog::kNone, 1, late));
  EXPECT_TRUE(pressure.Observe(Backlog::kLong, 1, late));
  EXPECT_EQ(pressure.next_tick(), late + kPatience);
}

TEST(BackpressureTest, EachPushThatIsTakenRenewsThePatience) {
  Backpressure pressure;
  pressure.Observe(Backlog::kLong, 1, kStart);
  const absl::Time pushed_at = kStart + kPatience / 2;
  pressure.OnPushed(pushed_at);
  EXPECT_TRUE(pressure.Observe(Backlog::kLong, 1, pushed_at));
  EXPECT_EQ(pressure.next_tick(), pushed_at + kPatience);
}

// Of a peer that was given up, and takes a push at kStart.
Backpressure OfSlowPeer() {
  Backpressure pressure;
  pressure.Observe(Backlog::kLong, 1, kStart - kPatience);
  pressure.Observe(Backlog::kLong, 1, kStart);
  pressure.OnPushed(kStart);
  return pressure;
}

TEST(BackpressureTest, WaitsLongerForASlowPeerButNotForEver) {
  Backpressure pressure = OfSlowPeer();
  EXPECT_TRUE(pressure.Observe(Backlog::kLong, 1, kStart));
  EXPECT_EQ(pressure.next_tick(), kStart + Backpressure::kPatienceWithSlow);
  EXPECT_FALSE(pressure.Observe(Backlog::kLong, 1, pressure.next_tick()));
}

TEST(BackpressureTest, AFailedPushEndsThePatienceWithASlowPeer) {
  Backpressure pressure = OfSlowPeer();
  pressure.OnFailed();
  pressure.Observe(Backlog::kShort, 1, kStart);
  EXPECT_FALSE(pressure.Observe(Backlog::kLong, 1, kStart));
  pressure.Observe(Backlog::kNone, 1, kStart);
  EXPECT_TRUE(pressure.Observe(Backlog::kLong, 1, kStart));
  EXPECT_EQ(pressure.next_tick(), kStart + kPatience);
}

TEST(BackpressureTest, APeerIsSlowUntilItHasKeptUpForSomeTime) {
  Backpressure pressure = OfSlowPeer();
  absl::Time now = kStart;
  const auto patience_after = [&](absl::Duration calm) {
    pressure.Observe(Backlog::kShort, 1, now);
    now += calm;
    pressure.Observe(Backlog::kLong, 1, now);
    return pressure.next_tick() - now;
  };
  EXPECT_EQ(patience_after(Backpressure::kSlowFor / 2), Backpressure::kPatienceWithSlow);
  EXPECT_EQ(patience_after(Backpressure::kSlowFor / 2), Backpressure::kPatienceWithSlow);
  EXPECT_EQ(patience_after(Backpressure::kSlowFor), kPatience);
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
