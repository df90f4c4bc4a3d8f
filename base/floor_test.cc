#include "base/floor.h"

#include "base/random.h"
#include "gtest/gtest.h"

namespace slipstream::base {
namespace {

Floor Sum(Floor floor, const Floor& other) {
  floor.Add(other);
  return floor;
}

// A clock was ahead up to the HLC 10.
Floor Restarted() {
  Floor floor{.hlc = 10, .expiry_horizon_ms = 900};
  floor.Restart({.hlc = 20, .expiry_horizon_ms = 100});
  return floor;
}

TEST(FloorTest, EachHalfRisesByItself) {
  EXPECT_EQ(Sum({.hlc = 10, .expiry_horizon_ms = 900}, {.hlc = 20, .expiry_horizon_ms = 100}),
            (Floor{.hlc = 20, .expiry_horizon_ms = 900}));
}

TEST(FloorTest, AnEarlierHorizonBindsOnlyTheWritesBeforeIt) {
  EXPECT_TRUE(Restarted().Forgets(10, 900));
  EXPECT_FALSE(Restarted().Forgets(10, 901));
  EXPECT_FALSE(Restarted().Forgets(11, 101));
  EXPECT_TRUE(Restarted().Forgets(20, 100));
  EXPECT_FALSE(Restarted().Forgets(21, 100));
  EXPECT_FALSE(Restarted().Forgets(1, 0));
}

TEST(FloorTest, APeerThatStillHasTheEarlierPairDoesNotBringItsHorizonBack) {
  const Floor behind{.hlc = 10, .expiry_horizon_ms = 900};
  EXPECT_EQ(Sum(Restarted(), behind), Restarted());
  EXPECT_EQ(Sum(behind, Restarted()), Restarted());
}

TEST(FloorTest, TheEarlierPairGoesWhenTheHorizonHasPassedIt) {
  EXPECT_EQ(Sum(Restarted(), {.hlc = 30, .expiry_horizon_ms = 900}),
            (Floor{.hlc = 30, .expiry_horizon_ms = 900}));
}

TEST(FloorTest, ASumForgetsAllThatItsPartsDoAndStaysAsItIsWithThemAgain) {
  constexpr uint64_t kBound = 6;
  Random rng(1);
  const auto draw = [&rng] {
    Floor floor{.hlc = rng.Below(kBound - 1), .expiry_horizon_ms = rng.Below(kBound)};
    if (rng.OneIn(2)) floor.Restart({.hlc = floor.hlc + 1, .expiry_horizon_ms = rng.Below(kBound)});
    return floor;
  };
  for (int round = 0; round < 2000; ++round) {
    const Floor one = draw();
    const Floor other = draw();
    const Floor sum = Sum(one, other);
    ASSERT_TRUE(sum.is_valid());
    ASSERT_EQ(Sum(other, one), sum);
    ASSERT_EQ(Sum(sum, one), sum);
    for (Hlc hlc = 1; hlc < kBound; ++hlc) {
      for (uint64_t ms = 1; ms < kBound; ++ms)
        ASSERT_TRUE(sum.Forgets(hlc, ms) || (!one.Forgets(hlc, ms) && !other.Forgets(hlc, ms)));
    }
  }
}

}  // namespace
}  // namespace slipstream::base
