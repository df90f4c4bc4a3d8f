#include "cli/terminal/progress.h"

#include "absl/time/time.h"
#include "gtest/gtest.h"

namespace slipstream::cli {
namespace {

TEST(DescribeAmountTest, TellsRateAndTimeLeftWhereTheWholeIsKnown) {
  EXPECT_EQ(DescribeAmount({.key_count = 1234, .bytes = 10 << 20, .bytes_total = 40 << 20},
                           absl::Seconds(5)),
            "1,234 keys, 10 MiB of 40 MiB, 2 MiB/s, 15 s left");
  EXPECT_EQ(
      DescribeAmount({.key_count = 25, .bytes = 2048, .key_count_total = 100}, absl::Seconds(20)),
      "25 of 100 keys, 2 KiB, 102 B/s, 1 min left");
  EXPECT_EQ(DescribeAmount({.key_count = 25, .bytes = 2048}, absl::Seconds(1)),
            "25 keys, 2 KiB, 2 KiB/s");
}

TEST(DescribeAmountTest, LeavesOutBytesWhereThereAreNone) {
  EXPECT_EQ(DescribeAmount({.key_count = 25, .key_count_total = 100}, absl::Seconds(20)),
            "25 of 100 keys, 1 min left");
  EXPECT_EQ(DescribeAmount({.key_count = 25}, absl::Seconds(1)), "25 keys");
}

TEST(DescribeAmountTest, LeavesOutKeysWhereThereAreNone) {
  EXPECT_EQ(
      DescribeAmount({.bytes = 1024, .bytes_total = 4096, .has_keys = false}, absl::Seconds(1)),
      "1 KiB of 4 KiB, 1 KiB/s, 3 s left");
}

TEST(DescribeAmountTest, PromisesNothingAtTheBeginOrBeyondTheEnd) {
  EXPECT_EQ(DescribeAmount({.bytes_total = 2048}, absl::Seconds(1)), "0 keys, 0 B of 2 KiB, 0 B/s");
  EXPECT_EQ(DescribeAmount({.bytes_total = 2048}, absl::ZeroDuration()), "0 keys, 0 B of 2 KiB");
  EXPECT_EQ(DescribeAmount({.key_count = 5, .bytes = 5, .key_count_total = 4}, absl::Seconds(1)),
            "5 of 4 keys, 5 B, 5 B/s");
}

}  // namespace
}  // namespace slipstream::cli
