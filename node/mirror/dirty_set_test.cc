#include "node/mirror/dirty_set.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

absl::Time Second(int number) { return absl::FromUnixSeconds(number); }

TEST(DirtySetTest, GivesAFailedBatchItsPlaceAndItsTimeBack) {
  DirtySet dirty(1 << 20);
  dirty.Add("b", Second(1));
  dirty.Add("a", Second(2));
  dirty.BeginBatch(1);
  dirty.Add("b", Second(3));
  dirty.EndBatch(0);
  EXPECT_EQ(dirty.size(), 2);
  EXPECT_EQ(dirty.oldest()->key, "b");
  EXPECT_EQ(dirty.oldest()->since, Second(1));
}

TEST(DirtySetTest, DropsAnEchoBeforeAndAfterItsAnswerButNoOtherChange) {
  const auto own = [](base::Hlc hlc) { return base::Version{hlc, base::ActorId{1}}; };
  DirtySet dirty(1 << 20);
  for (const char* key : {"early", "late", "changed", "stray"}) dirty.Add(key, Second(1));
  dirty.BeginBatch(4);
  dirty.AddCopyWrite({"early", own(10)}, Second(2));
  dirty.Add("changed", Second(2));
  dirty.AddCopyWrite({"changed", own(12)}, Second(2));
  dirty.AddCopyWrite({"stray", own(13)}, Second(2));
  dirty.AddCopyWrite({"stray", own(14)}, Second(2));
  dirty.NoteOwnWrites({own(10), own(11), own(12), own(13)});
  dirty.EndBatch(4);
  dirty.AddCopyWrite({"late", own(11)}, Second(3));
  dirty.BeginBatch(4);
  const auto has_key = [](const char* key) { return testing::Field(&DirtySet::Entry::key, key); };
  EXPECT_THAT(dirty.batch(), testing::ElementsAre(has_key("changed"), has_key("stray")));
}

TEST(DirtySetTest, BecomesIncompleteWhenItHasToDropAKey) {
  DirtySet dirty(1);
  dirty.Add("a", Second(1));
  dirty.Add("a", Second(2));
  EXPECT_FALSE(dirty.is_incomplete());
  dirty.Add("b", Second(3));
  EXPECT_TRUE(dirty.is_incomplete());
  EXPECT_EQ(dirty.size(), 1);
}

TEST(DirtySetTest, LooksAgainAtABatchThatAComparisonOvertakes) {
  DirtySet dirty(1 << 20);
  dirty.Add("a", Second(1));
  dirty.BeginBatch(1);
  dirty.NoteSearchBegins();
  dirty.EndBatch(1);
  EXPECT_EQ(dirty.size(), 1);
}

TEST(DirtySetTest, ReachesAMomentOnceAllEarlierChangesHaveLeft) {
  DirtySet dirty(1 << 20);
  dirty.Add("a", Second(1));
  dirty.NoteMoment(10);
  dirty.Add("b", Second(2));
  EXPECT_EQ(dirty.ReachedMoment(), 0);
  dirty.NoteMoment(20);
  for (const base::Hlc reached : {10, 20}) {
    dirty.BeginBatch(1);
    dirty.EndBatch(1);
    EXPECT_EQ(dirty.ReachedMoment(), reached);
  }
}

}  // namespace
}  // namespace slipstream::node
