#include "merkle/settle_schedule.h"

#include <cstdint>

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace slipstream::merkle {
namespace {

class SettleScheduleTest : public ::testing::Test {
 protected:
  // Returns for which share of a minute steps like `step` run, of which there is always another.
  double ShareOfTime(SettleSchedule::Step step, double changes_per_second) {
    absl::Duration worked;
    for (const absl::Duration end = now_ + absl::Minutes(1); now_ < end; now_ += step.took) {
      change_count_ += changes_per_second * absl::ToDoubleSeconds(step.took);
      schedule_.NoteChanges(static_cast<uint64_t>(change_count_), now_);
      if (now_ < schedule_.next_step_at()) continue;
      step.began_at = now_;
      schedule_.NoteStep(step);
      worked += step.took;
    }
    return absl::FDivDuration(worked, absl::Minutes(1));
  }

  SettleSchedule schedule_;
  absl::Duration now_;
  double change_count_ = 0;
};

TEST_F(SettleScheduleTest, KeysInMemoryGetLittleTimeUnderLoadAndAllOfItAfterwards) {
  const SettleSchedule::Step step{.took = absl::Milliseconds(10), .entry_count = 2'000};
  EXPECT_NEAR(ShareOfTime(step, 1000), 0.01, 0.001);
  EXPECT_GT(ShareOfTime(step, 50), 0.99);
}

TEST_F(SettleScheduleTest, KeysOnDiskGetAShareOfTheDisk) {
  const SettleSchedule::Step step{
      .took = absl::Milliseconds(50), .entry_count = 500, .has_read_disk = true};
  EXPECT_NEAR(ShareOfTime(step, 1000), SettleSchedule::kBusyDiskShare, 0.01);
  EXPECT_NEAR(ShareOfTime(step, 0), SettleSchedule::kQuietDiskShare, 0.01);
}

TEST_F(SettleScheduleTest, AStepThatHungIsNotPaidFor) {
  schedule_.NoteStep({.began_at = now_, .took = absl::Hours(1), .has_read_disk = true});
  EXPECT_LT(schedule_.next_step_at(), now_ + absl::Hours(1));
}

}  // namespace
}  // namespace slipstream::merkle
