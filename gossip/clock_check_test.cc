#include "gossip/clock_check.h"

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

using base::testing::StatusIs;
using testing::AllOf;
using testing::HasSubstr;

constexpr absl::Duration kSkewMax = absl::Seconds(60);
constexpr absl::Duration kHour = absl::Hours(1);
constexpr absl::Duration kZero = absl::ZeroDuration();

absl::Time Noon() {
  return absl::FromCivil(absl::CivilSecond(2026, 5, 4, 12, 0, 0), absl::UTCTimeZone());
}

TEST(ClockDifferenceTest, CountsNothingThatTheRoundTripMayExplain) {
  const absl::Duration round_trip = absl::Seconds(2);
  EXPECT_EQ(ClockDifference(Noon(), Noon(), round_trip), kZero);
  EXPECT_EQ(ClockDifference(Noon() - round_trip, Noon(), round_trip), kZero);
  EXPECT_EQ(ClockDifference(Noon() + absl::Seconds(3), Noon(), round_trip), absl::Seconds(3));
  EXPECT_EQ(ClockDifference(Noon() - absl::Seconds(5), Noon(), round_trip), -absl::Seconds(3));
}

TEST(OwnClockErrorTest, IsTheDistanceToTheMedianOfAMajority) {
  EXPECT_EQ(OwnClockError({kHour, kHour}, 3), -kHour);
  EXPECT_EQ(OwnClockError({-kHour, -kHour + absl::Seconds(1)}, 3), kHour - absl::Seconds(1));
  EXPECT_EQ(OwnClockError({kHour, kZero}, 3), kZero) << "it is the other one";
  EXPECT_EQ(OwnClockError({kHour, kHour}, 5), -kHour) << "three of five are a majority";
  EXPECT_EQ(OwnClockError({kHour, kHour}, 6), kZero) << "three of six are none";
}

TEST(OwnClockErrorTest, OfTwoClocksNobodyKnowsWhichIsWrong) {
  EXPECT_EQ(OwnClockError({kHour}, 2), kZero);
  EXPECT_EQ(OwnClockError({-kHour}, 2), kZero);
  EXPECT_EQ(OwnClockError({kHour, kHour, kZero}, 4), kZero);
  EXPECT_EQ(OwnClockError({}, 1), kZero);
}

ClockState RightClock() { return {.now = Noon(), .last_hlc = base::HlcFromTime(Noon())}; }

std::string ClockInWords(const ClockState& clock, absl::Duration skew_max) {
  return ConditionOf(clock, skew_max).value_or(Condition()).detail;
}

TEST(CheckClockTest, ARightClockSigns) {
  EXPECT_OK(CheckClock(RightClock(), kSkewMax));
  EXPECT_EQ(ClockInWords(RightClock(), kSkewMax), "");
}

TEST(CheckClockTest, AClockFarFromMostOthersDoesNot) {
  ClockState clock = RightClock();
  clock.error = kSkewMax;
  EXPECT_OK(CheckClock(clock, kSkewMax));
  clock.error = -kSkewMax - absl::Seconds(1);
  const absl::Status status = CheckClock(clock, kSkewMax);
  EXPECT_THAT(status, StatusIs(absl::StatusCode::kUnavailable,
                               HasSubstr("shows 2026-05-04 12:00:00 UTC, is 1m1s behind those")));
  EXPECT_EQ(base::ReasonOf(status), base::kReasonClockWrong);
}

TEST(CheckClockTest, NoVersionLiesFarAheadOfTheClock) {
  ClockState clock = RightClock();
  clock.last_hlc = base::HlcFromTime(Noon() + kSkewMax);
  EXPECT_OK(CheckClock(clock, kSkewMax));
  clock.last_hlc = base::HlcFromTime(Noon() + 8 * kHour);
  const absl::Status status = CheckClock(clock, kSkewMax);
  EXPECT_THAT(status,
              StatusIs(absl::StatusCode::kUnavailable,
                       AllOf(HasSubstr("would be 8h ahead of its clock"),
                             HasSubstr("takes writes again from 2026-05-04 19:59:00 UTC on"))));
  EXPECT_EQ(base::ReasonOf(status), base::kReasonClockWrong);
}

TEST(CheckClockTest, AClockThatWasNeverSetDoesNotSign) {
  ClockState clock{.now = absl::FromUnixSeconds(12)};
  EXPECT_THAT(CheckClock(clock, kSkewMax),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("shows 1970-01-01 00:00:12 UTC")));
}

TEST(ClockInWordsTest, TellsOfHalfASecond) {
  ClockState clock = RightClock();
  clock.error = absl::Milliseconds(500);
  EXPECT_EQ(ClockInWords(clock, kSkewMax), "");
  clock.error = absl::Milliseconds(501);
  EXPECT_THAT(ClockInWords(clock, kSkewMax), HasSubstr("is 501ms ahead of those of most members"));
  clock.error = 2 * kSkewMax;
  EXPECT_THAT(ClockInWords(clock, kSkewMax), HasSubstr("takes no writes"));
}

}  // namespace
}  // namespace slipstream::gossip
