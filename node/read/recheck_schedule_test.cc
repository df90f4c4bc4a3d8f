#include "node/read/recheck_schedule.h"

#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "base/key_id.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

// Returns the milliseconds up to `until_ms` at which a pass of one step is due.
std::vector<int64_t> PassTimes(RecheckSchedule& schedule, int64_t from_ms, int64_t until_ms,
                               uint64_t arrival_count) {
  std::vector<int64_t> times;
  for (int64_t ms = from_ms; ms <= until_ms; ms += 50) {
    if (!schedule.Next(absl::Milliseconds(ms), arrival_count).has_value()) continue;
    schedule.NoteStep(absl::Milliseconds(ms), absl::nullopt);
    times.push_back(ms);
  }
  return times;
}

TEST(RecheckScheduleTest, ThePausesDoubleAndStartOverWhenAKeyArrives) {
  RecheckSchedule schedule;
  EXPECT_THAT(PassTimes(schedule, 0, 5000, 1), testing::ElementsAre(0, 250, 750, 1750, 3750));
  EXPECT_THAT(PassTimes(schedule, 5000, 6000, 2), testing::ElementsAre(5000, 5250, 5750));
}

TEST(RecheckScheduleTest, ThePausesStopGrowingAtTheirBound) {
  RecheckSchedule schedule;
  const std::vector<int64_t> times = PassTimes(schedule, 0, 3'600'000, 1);
  EXPECT_EQ(absl::Milliseconds(times.back() - times[times.size() - 2]), RecheckSchedule::kPauseMax);
}

TEST(RecheckScheduleTest, APassGoesOnAtOnceAndASlowOneIsFollowedByALongPause) {
  RecheckSchedule schedule;
  const base::KeyId middle = base::KeyIdOf("k");
  ASSERT_EQ(schedule.Next(absl::ZeroDuration(), 1), base::KeyId{});
  schedule.NoteStep(absl::ZeroDuration(), middle);
  ASSERT_EQ(schedule.Next(absl::Seconds(10), 1), middle);
  schedule.NoteStep(absl::Seconds(10), absl::nullopt);
  EXPECT_THAT(PassTimes(schedule, 10'000, 50'000, 2), testing::ElementsAre(50'000));
}

TEST(RecheckScheduleTest, APassThatHasRestoredAKeyIsSoonFollowedByAnother) {
  RecheckSchedule schedule;
  ASSERT_TRUE(schedule.Next(absl::ZeroDuration(), 1).has_value());
  schedule.NoteRestored();
  schedule.NoteStep(absl::Seconds(10), absl::nullopt);
  EXPECT_THAT(PassTimes(schedule, 10'000, 11'000, 1), testing::ElementsAre(10'250, 10'500, 11'000));
}

}  // namespace
}  // namespace slipstream::node
