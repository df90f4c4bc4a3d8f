#include "node/clock/own_clock.h"

#include "absl/time/time.h"
#include "gossip/clock_check.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

using Trust = gossip::ClockStanding::Trust;

// A voter of three whose clock a peer has confirmed.
class OwnClockTest : public testing::Test {
 protected:
  OwnClockTest() {
    Observe();
    clock_.Change([](gossip::ClockStanding& standing) {
      standing.OnCompared("peer", standing.era(), {});
      standing.Judge({.voter_count = 2, .reachable = {"peer"}}, absl::UnixEpoch());
    });
  }

  bool Observe() {
    return clock_.Observe(wall_, steady_, [this] { return suspended_; });
  }

  ClockTrust reads_;
  OwnClock clock_{gossip::kClockSkewMax, &reads_};
  absl::Time wall_ = absl::FromUnixSeconds(1'800'000'000);
  absl::Duration steady_ = absl::Hours(5);
  absl::Duration suspended_ = absl::Hours(3);
};

TEST_F(OwnClockTest, TimeThatPassesIsNoNews) {
  wall_ += absl::Hours(2);
  steady_ += absl::Hours(2);
  EXPECT_FALSE(Observe());
  EXPECT_EQ(clock_.trust(), Trust::kTrusted);
}

TEST_F(OwnClockTest, AStepStopsTheJudgingOfExpiryAtOnceAndItsReturnResumesIt) {
  wall_ += absl::Hours(2);
  EXPECT_TRUE(Observe());
  EXPECT_FALSE(Observe());
  EXPECT_EQ(clock_.error(), absl::Hours(2));
  EXPECT_TRUE(reads_.is_disputed());
  wall_ -= absl::Hours(2);
  EXPECT_TRUE(Observe());
  EXPECT_FALSE(reads_.is_disputed());
}

TEST_F(OwnClockTest, ASuspendIsNoStep) {
  wall_ += absl::Hours(2);
  suspended_ += absl::Hours(2);
  EXPECT_TRUE(Observe());
  EXPECT_EQ(clock_.trust(), Trust::kUnproven);
  EXPECT_TRUE(clock_.is_awaited());
  EXPECT_EQ(clock_.error(), absl::ZeroDuration());
}

}  // namespace
}  // namespace slipstream::node
