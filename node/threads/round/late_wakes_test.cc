#include "node/threads/round/late_wakes.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

TEST(LateWakesTest, AWakeWaitsForTheEndOfARoundIfThereIsOne) {
  int count = 0;
  LateWakes::Run(&count, [&count] { ++count; });
  EXPECT_EQ(count, 1);
  {
    const LateWakes round([] { return absl::ZeroDuration(); });
    LateWakes::Run(&count, [&count] { ++count; });
    LateWakes::Run(&count, [&count] { ++count; });
    EXPECT_EQ(count, 1);
  }
  EXPECT_EQ(count, 2);
}

TEST(LateWakesTest, ALongRoundWakesEarlier) {
  static absl::Duration now;
  int count = 0;
  const LateWakes round([] { return now += LateWakes::kDelayMax; });
  LateWakes::Run(&count, [&count] { ++count; });
  EXPECT_EQ(count, 0);
  LateWakes::Run(&count, [&count] { ++count; });
  EXPECT_EQ(count, 1);
}

}  // namespace
}  // namespace slipstream::node
