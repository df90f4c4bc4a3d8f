#include "node/redis/port/connection_memory.h"

#include <cstdint>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node::redis {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class ConnectionMemoryTest : public ::testing::Test {
 protected:
  ConnectionMemoryTest() {
    for (const int64_t id : {1, 2, 3}) {
      memory_.Add(id, [this, id] { evicted_.push_back(id); });
      memory_.Set(id, 10 * id);
    }
  }

  ConnectionMemory memory_;
  std::vector<int64_t> evicted_;
};

TEST_F(ConnectionMemoryTest, EvictsTheLargestUntilTheOthersFit) {
  memory_.ShedTo(60);
  EXPECT_THAT(evicted_, IsEmpty());
  memory_.ShedTo(29);
  EXPECT_THAT(evicted_, ElementsAre(3, 2));
}

TEST_F(ConnectionMemoryTest, CountsNothingThatWasEvictedRemovedOrFreed) {
  memory_.ShedTo(59);
  memory_.Set(3, 1000);
  memory_.Remove(2);
  memory_.Set(1, 5);
  memory_.ShedTo(5);
  EXPECT_THAT(evicted_, ElementsAre(3));
}

}  // namespace
}  // namespace slipstream::node::redis
