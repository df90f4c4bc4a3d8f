#include "storage/background/put_limit.h"

#include "gtest/gtest.h"

namespace slipstream::storage {
namespace {

TEST(PutLimitTest, PutsStopExactlyWhenOnlyTheReserveIsFree) {
  PutLimit::Space space{
      .free_bytes = 1 << 30, .unused_bytes = 500, .segment_bytes = 1000, .headroom_bytes = 7000};
  PutLimit limit;
  limit.Update(space);
  space.free_bytes = limit.reserved_bytes();
  limit.Update(space);
  EXPECT_FALSE(limit.is_reached());
  --space.free_bytes;
  limit.Update(space);
  EXPECT_TRUE(limit.is_reached());
}

TEST(PutLimitTest, AStoreWithoutHeadroomReservesNothing) {
  PutLimit limit;
  limit.Update({.free_bytes = 10, .segment_bytes = 1000});
  EXPECT_EQ(limit.reserved_bytes(), 0);
}

}  // namespace
}  // namespace slipstream::storage
