#include "node/calls/access_log.h"

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

TEST(AccessLogTest, KeepsEveryActionButOnlySomeRefusals) {
  AccessLog log;
  for (int i = 0; i < 40; ++i) {
    log.AddAction({.client = absl::StrCat(i % 20), .call = "DeleteRange"});
    log.AddRefusal({.client = absl::StrCat(i % 20), .call = "Get"});
  }
  const AccessLog::Entries entries = log.Take();
  EXPECT_EQ(entries.actions.size(), 20);
  EXPECT_EQ(entries.refusals.size(), AccessLog::kRefusalsMax);
  EXPECT_THAT(entries.refusals, ::testing::Each(::testing::Pair(::testing::_, 2)));
  EXPECT_EQ(entries.other_refusal_count, 40 - 2 * AccessLog::kRefusalsMax);
  EXPECT_TRUE(log.Take().actions.empty());
}

}  // namespace
}  // namespace slipstream::node
