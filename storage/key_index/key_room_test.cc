#include "storage/key_index/key_room.h"

#include "gtest/gtest.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::storage {
namespace {

class KeyRoomTest : public ::testing::Test {
 protected:
  KeyRoomTest() {
    fs_.set_capacity_bytes(1000);
    room_.set_kept_bytes(200);
  }

  MemoryFileSystem fs_;
  KeyRoom room_{&fs_, "/"};
};

TEST_F(KeyRoomTest, ASpillLeavesWhatIsKept) {
  EXPECT_TRUE(room_.MaySpill(800));
  EXPECT_FALSE(room_.MaySpill(801));
}

TEST_F(KeyRoomTest, AMergeTakesHalfOfTheRoom) {
  EXPECT_TRUE(room_.MayMerge(400));
  EXPECT_FALSE(room_.MayMerge(401));
  fs_.set_capacity_bytes(1000 - 400);
  EXPECT_TRUE(room_.MayMergeOn(400));
  EXPECT_FALSE(room_.MayMergeOn(401));
}

TEST_F(KeyRoomTest, AMergeOfAllRunsIsTriedAgainWhenTheyOrTheRoomHaveChanged) {
  EXPECT_TRUE(room_.MayMergeAll(8000));
  room_.OnMergeAbandoned(8000);
  EXPECT_FALSE(room_.MayMergeAll(9000));
  EXPECT_TRUE(room_.MayMergeAll(9001));
  EXPECT_TRUE(room_.MayMergeAll(7000));
  fs_.set_capacity_bytes(1100);
  EXPECT_FALSE(room_.MayMergeAll(8000));
  fs_.set_capacity_bytes(1101);
  EXPECT_TRUE(room_.MayMergeAll(8000));
}

TEST_F(KeyRoomTest, WhereFreeSpaceIsUnknownSpillsComeBetweenTwoTriesToMerge) {
  fs_.set_capacity_bytes(0);
  EXPECT_TRUE(room_.MaySpill(8000));
  room_.OnMergeAbandoned(8000);
  for (int spill = 0; spill < 4; ++spill) {
    EXPECT_FALSE(room_.MayMerge(8000));
    EXPECT_FALSE(room_.MayMergeAll(8000));
    room_.OnSpilled();
  }
  EXPECT_TRUE(room_.MayMerge(8000));
  EXPECT_TRUE(room_.MayMergeAll(8000));
}

}  // namespace
}  // namespace slipstream::storage
