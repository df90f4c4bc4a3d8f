#include "node/daemon/memory_budget.h"

#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

uint64_t SumOfShares(const MemoryBudget& budget) {
  return budget.data_bytes + 3 * budget.call_bytes + budget.watch_bytes + budget.grpc_bytes;
}

TEST(MemoryBudgetTest, TheSharesFitInAContainerAndUseMostOfASmallOne) {
  for (uint64_t bytes = 256 << 20; bytes < uint64_t{64} << 30; bytes += bytes / 7)
    EXPECT_LE(SumOfShares(ShareOutMemory(bytes)), bytes);
  EXPECT_EQ(SumOfShares(ShareOutMemory(1 << 30)), 1 << 30);
}

TEST(MemoryBudgetTest, OnlyTheDataGrowsWithALargeMachine) {
  const MemoryBudget large = ShareOutMemory(uint64_t{64} << 30);
  const MemoryBudget unknown = ShareOutMemory(0);
  EXPECT_EQ(large.data_bytes, uint64_t{16} << 30);
  EXPECT_EQ(unknown.data_bytes, 0);
  EXPECT_EQ(SumOfShares(large) - large.data_bytes, SumOfShares(unknown));
}

}  // namespace
}  // namespace slipstream::node
