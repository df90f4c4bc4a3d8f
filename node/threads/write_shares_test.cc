#include "node/threads/write_shares.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

TEST(WriteSharesTest, OnlyWhoWritesAboutAsMuchAsTheHeaviestIsHeavy) {
  WriteShares shares;
  EXPECT_TRUE(shares.Charge("import", 1 << 20, absl::ZeroDuration()));
  EXPECT_FALSE(shares.Charge("logins", 100 << 10, absl::ZeroDuration()));
  EXPECT_TRUE(shares.Charge("second import", 512 << 10, absl::ZeroDuration()));
}

TEST(WriteSharesTest, ALightWriterIsNotHeavyEvenIfItIsAlone) {
  WriteShares shares;
  for (int second = 0; second < 60; ++second)
    EXPECT_FALSE(shares.Charge("logins", 2 << 10, absl::Seconds(second)));
}

TEST(WriteSharesTest, SmallWritesAddUpAndAreForgotten) {
  WriteShares shares;
  EXPECT_FALSE(shares.Charge("one", WriteShares::kLightBytes - 1, absl::ZeroDuration()));
  EXPECT_TRUE(shares.Charge("one", 1, absl::ZeroDuration()));
  EXPECT_TRUE(shares.Charge("import", 64 << 20, absl::ZeroDuration()));
  EXPECT_FALSE(shares.Charge("import", 100, absl::Minutes(10)));
  EXPECT_TRUE(shares.Charge("one", WriteShares::kLightBytes, absl::Minutes(10)));
}

}  // namespace
}  // namespace slipstream::node
