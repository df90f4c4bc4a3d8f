// The file `members` of format 2, and the file `quarantine` of format 1. The files in members_v2
// were put together by the tables in docs/internals, and never change.

#include <fstream>
#include <iterator>
#include <string>

#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/files/members_file.h"
#include "node/files/quarantine_file.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {
namespace {

using base::ActorId;

std::string GoldenBytes(const std::string& name) {
  std::ifstream file("tests/golden/members_v2/" + name, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

TEST(MembersV2Test, IsReadAndWrittenByteForByte) {
  ASSERT_OK_AND_ASSIGN(const MembersFile file, DecodeMembersFile(GoldenBytes("members")));
  EXPECT_TRUE(file.is_pooled);
  EXPECT_TRUE(file.is_adopted);
  EXPECT_EQ(file.reopening, Reopening::kDropFloor);
  const gossip::Epoch& epoch = file.epoch;
  EXPECT_EQ(epoch.tag, 0x72);
  EXPECT_THAT(epoch.ancestors,
              testing::ElementsAre(gossip::Ancestor{0, 1}, gossip::Ancestor{0x71, 3}));
  EXPECT_THAT(epoch.expelled, testing::ElementsAre(0x33));
  EXPECT_EQ(epoch.seats.at(0).machine, (gossip::MachineNames{"nodes", "n1"}));
  EXPECT_TRUE(epoch.seats.at(1).may_merge);
  EXPECT_EQ(epoch.terms.size(), 1);
  EXPECT_EQ(EncodeMembersFile(file), GoldenBytes("members"));
}

TEST(QuarantineV1Test, IsReadAndWrittenByteForByte) {
  const QuarantinedKeys keys = {{base::KeyIdOf("cart"), {9000, ActorId{0xa1}}, "cart", 77}};
  storage::MemoryFileSystem disk;
  ASSERT_OK(disk.CreateDirectory("data"));
  ASSERT_OK(WriteQuarantineFile(&disk, "data", keys));
  EXPECT_EQ(disk.Contents("data/quarantine"), GoldenBytes("quarantine"));
  EXPECT_THAT(ReadQuarantineFile(&disk, "data"), base::testing::IsOkAndHolds(keys));
}

}  // namespace
}  // namespace slipstream::node
