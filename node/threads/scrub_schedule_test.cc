#include "node/threads/scrub_schedule.h"

#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

using ::testing::ElementsAre;

class ScrubScheduleTest : public ::testing::Test {
 protected:
  // Lets `time` pass over a store that takes one step. Returns when passes began.
  std::vector<absl::Duration> Pass(absl::Duration time) {
    std::vector<absl::Duration> begins;
    for (const absl::Duration end = now_ + time; now_ < end; now_ += absl::Seconds(1)) {
      if (!schedule_.BeginStep(now_)) continue;
      begins.push_back(now_);
      schedule_.EndStep(1);
      schedule_.EndPass();
    }
    return begins;
  }

  absl::Duration now_;
  ScrubSchedule schedule_{{}, now_};
};

TEST_F(ScrubScheduleTest, ScrubsAnHourAfterTheStartAndThenOnceADay) {
  EXPECT_THAT(Pass(absl::Hours(50)), ElementsAre(absl::Hours(1), absl::Hours(25), absl::Hours(49)));
}

TEST_F(ScrubScheduleTest, ASuspicionBringsOnePassForward) {
  schedule_.SuspectDamage();
  EXPECT_THAT(Pass(absl::Seconds(2)), ElementsAre(absl::ZeroDuration()));
  schedule_.SuspectDamage();
  EXPECT_THAT(Pass(absl::Hours(23)), ElementsAre(ScrubSchedule::kSuspicionPause));
}

TEST_F(ScrubScheduleTest, ANewIntervalCountsFromTheLastPass) {
  Pass(absl::Hours(2));
  schedule_.SetOptions({.interval = absl::Hours(3)});
  EXPECT_THAT(Pass(absl::Hours(3)), ElementsAre(absl::Hours(4)));
}

TEST_F(ScrubScheduleTest, KeepsToItsRate) {
  schedule_.SuspectDamage();
  ASSERT_TRUE(schedule_.BeginStep(now_));
  schedule_.EndStep(5 * ScrubOptions().bytes_per_second);
  EXPECT_THAT(Pass(absl::Seconds(9)), ElementsAre(absl::Seconds(5)));
}

}  // namespace
}  // namespace slipstream::node
