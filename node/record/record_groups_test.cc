// That the bytes are those of Protobuf is tested in node/wire/wire_test.cc.
#include "node/record/record_groups.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/record/record_check.h"

namespace slipstream::node {
namespace {

using ::testing::ElementsAre;

storage::Record RecordOf(const std::string& key, base::Hlc hlc) {
  return {.key = key, .value = "value of " + key, .version = {.hlc = hlc}, .sequence = 1};
}

bool IsAny(const RecordRef&) { return true; }

TEST(RecordGroupsTest, KnowsEachGroupWithoutItsRecords) {
  const RecordGroups groups = {{RecordOf("a", 1)}, {RecordOf("b", 2), RecordOf("cc", 3)}};
  ASSERT_EQ(groups.size(), 2);
  EXPECT_EQ(groups[1].record_count, 2);
  EXPECT_EQ(groups[1].first_hlc, 2);
  EXPECT_EQ(groups[1].last_hlc, 3);
  EXPECT_EQ(groups[1].message_bytes,
            MessageBytes(RecordOf("b", 2)) + MessageBytes(RecordOf("cc", 3)));
}

TEST(RecordGroupsTest, TakesAGroupOverFromOthers) {
  const RecordGroups source = {{RecordOf("a", 1)}, {RecordOf("b", 2), RecordOf("c", 3)}};
  RecordGroups target = {{RecordOf("long key", 4)}};
  target.AddFrom(source, 1);
  EXPECT_THAT(target.Unpack(0), ElementsAre(RecordOf("long key", 4)));
  EXPECT_THAT(target.Unpack(1), ElementsAre(RecordOf("b", 2), RecordOf("c", 3)));
}

TEST(RecordGroupsTest, TakesOnlyWholeGroupsOffBytesThatAreCut) {
  const RecordGroups groups = {{RecordOf("a", 1)}, {RecordOf("b", 2), RecordOf("c", 3)}};
  for (size_t count = 0; count <= groups.bytes().size(); ++count) {
    const std::string cut = groups.bytes().substr(0, count);
    absl::string_view rest = cut;
    const RecordGroups taken = RecordGroups::TakeFront(rest, IsAny);
    EXPECT_EQ(taken.size(), (count >= groups[0].end) + (count >= groups[1].end)) << count;
    EXPECT_EQ(taken.bytes() + std::string(rest), cut);
  }
}

TEST(RecordGroupsTest, StopsBeforeAGroupWithARecordThatIsNotSound) {
  const RecordGroups groups = {
      {RecordOf("a", 1)}, {RecordOf("b", 2), RecordOf("c", 3)}, {RecordOf("d", 4)}};
  absl::string_view rest = groups.bytes();
  const RecordGroups taken =
      RecordGroups::TakeFront(rest, [](const RecordRef& record) { return record.key != "c"; });
  ASSERT_EQ(taken.size(), 1);
  EXPECT_THAT(taken.Unpack(0), ElementsAre(RecordOf("a", 1)));
  EXPECT_EQ(rest.size(), groups.bytes().size() - groups[0].end);
}

TEST(RecordGroupsTest, LeavesNothingOfTheRecordThatItUnpacksInto) {
  storage::Record record{.key = "an earlier key", .expires_at_ms = 5, .tombstone = true};
  record.dropped_digest.emplace();
  const storage::Record next = RecordOf("a", 1);
  Assign(RefTo(next), record);
  EXPECT_EQ(record, next);
}

}  // namespace
}  // namespace slipstream::node
