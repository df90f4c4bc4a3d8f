#include "node/clock/expiry_horizon.h"

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

constexpr absl::Duration kGrace = absl::Minutes(60);

// A machine whose wall clock may be wrong.
class ExpiryHorizonTest : public ::testing::Test {
 protected:
  // Lets `duration` pass, asking each minute; returns the last answer that there was.
  absl::optional<absl::Time> Pass(absl::Duration duration) {
    absl::optional<absl::Time> last;
    for (const absl::Duration end = steady_ + duration; steady_ < end;
         steady_ += absl::Minutes(1)) {
      const absl::optional<absl::Time> told = horizon_.Observe(RightTime() + wrong_by_, steady_);
      if (told.has_value()) last = told;
    }
    return last;
  }
  absl::Time RightTime() const { return absl::FromUnixSeconds(1'800'000'000) + steady_; }

  ExpiryHorizon horizon_{kGrace};
  absl::Duration steady_ = absl::Hours(5);
  absl::Duration wrong_by_;
};

TEST_F(ExpiryHorizonTest, IsTheGraceBehindTheClock) {
  EXPECT_EQ(Pass(kGrace), absl::nullopt) << "who has just started knows nothing of the clock";
  const absl::optional<absl::Time> told = Pass(absl::Hours(10) + absl::Minutes(1));
  ASSERT_TRUE(told.has_value());
  EXPECT_LE(*told, RightTime() - kGrace);
  EXPECT_GE(*told, RightTime() - 1.5 * kGrace);
  EXPECT_EQ(Pass(absl::Minutes(5)), absl::nullopt) << "told already";
}

TEST_F(ExpiryHorizonTest, AClockThatIsAheadForLessThanTheGraceMovesNothing) {
  Pass(absl::Hours(3));
  wrong_by_ = absl::Hours(24 * 365);
  const absl::optional<absl::Time> meanwhile = Pass(kGrace - absl::Minutes(1));
  ASSERT_TRUE(meanwhile.has_value());
  EXPECT_LT(*meanwhile, RightTime());
  wrong_by_ = absl::ZeroDuration();
  const absl::optional<absl::Time> afterwards = Pass(absl::Hours(3));
  ASSERT_TRUE(afterwards.has_value());
  EXPECT_LT(*afterwards, RightTime());
}

TEST_F(ExpiryHorizonTest, AStartWithAClockThatIsPutRightSoonDropsNothing) {
  wrong_by_ = absl::Hours(24 * 365);
  EXPECT_EQ(Pass(kGrace - absl::Minutes(1)), absl::nullopt);
  wrong_by_ = absl::ZeroDuration();
  const absl::optional<absl::Time> told = Pass(kGrace);
  ASSERT_TRUE(told.has_value());
  EXPECT_LT(*told, RightTime());
}

}  // namespace
}  // namespace slipstream::node
