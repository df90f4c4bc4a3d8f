#include "gtest/gtest.h"
#include "tests/model/pool/rules.h"
#include "tests/model/pool/search.h"
#include "tests/model/pool/state.h"

namespace slipstream::model::pool {
namespace {

TEST(PoolModelTest, HoldsWithEveryRuleKept) {
  // Repairs and faults also lead from here to the state in which only the non-voter has the key.
  const Outcome outcome = Search({.holder = 0});
  EXPECT_EQ(outcome.violation, Violation::kNone) << outcome.trace;
  EXPECT_TRUE(outcome.can_heal);
}

TEST(PoolModelTest, FindsPoolingThatIgnoresANewActor) {
  EXPECT_EQ(Search({.holder = 0, .flaw = Flaw::kPoolingIgnoresActors}).violation,
            Violation::kPoolMissesKey);
}

TEST(PoolModelTest, FindsPoolingWithoutAFlag) {
  EXPECT_EQ(Search({.flaw = Flaw::kPoolingSetsNoFlag}).violation, Violation::kKeyDiscarded);
}

TEST(PoolModelTest, FindsADiscardOnTheWordOfAFlaggedNode) {
  EXPECT_EQ(Search({.flaw = Flaw::kDiscardsDespiteFlag}).violation, Violation::kKeyDiscarded);
}

TEST(PoolModelTest, FindsAFlagThatIsNotInherited) {
  EXPECT_EQ(Search({.flaw = Flaw::kFlagNotInherited}).violation, Violation::kKeyDiscarded);
}

TEST(PoolModelTest, FindsAFlagThatIsNotOnDisk) {
  EXPECT_EQ(Search({.flaw = Flaw::kFlagNotOnDisk}).violation, Violation::kKeyDiscarded);
}

TEST(PoolModelTest, FindsAFlagThatEndsWithoutFetch) {
  EXPECT_EQ(Search({.flaw = Flaw::kFlagEndsWithoutFetch}).violation, Violation::kKeyDiscarded);
}

TEST(PoolModelTest, FindsAFlagThatEndsWithoutNonVoter) {
  EXPECT_EQ(Search({.flaw = Flaw::kFlagEndsWithoutNonVoter}).violation, Violation::kKeyDiscarded);
}

TEST(PoolModelTest, FindsAFlagThatEndsByFlaggedMember) {
  EXPECT_EQ(Search({.flaw = Flaw::kFlagEndsByFlaggedMember}).violation, Violation::kKeyDiscarded);
}

TEST(PoolModelTest, FindsAFlagThatEndsByStaleMember) {
  EXPECT_EQ(Search({.flaw = Flaw::kFlagEndsByStaleMember}).violation, Violation::kKeyDiscarded);
}

TEST(PoolModelTest, FindsAFlagThatEndsDespiteLoss) {
  EXPECT_EQ(Search({.flaw = Flaw::kFlagEndsDespiteLoss}).violation, Violation::kKeyDiscarded);
}

TEST(PoolModelTest, FindsAFlagThatEndsBeforeSync) {
  EXPECT_EQ(Search({.flaw = Flaw::kFlagEndsBeforeSync}).violation, Violation::kKeyDiscarded);
}

TEST(PoolModelTest, FindsAFlagThatEndsByEarlierFetch) {
  EXPECT_EQ(Search({.flaw = Flaw::kFlagEndsByEarlierFetch}).violation, Violation::kKeyDiscarded);
}

TEST(PoolModelTest, FindsASnapshotOfAFlaggedNodeWithAFloor) {
  EXPECT_EQ(Search({.flaw = Flaw::kSnapshotKeepsFloor}).violation, Violation::kKeyDiscarded);
}

}  // namespace
}  // namespace slipstream::model::pool
