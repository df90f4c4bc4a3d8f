#include "gtest/gtest.h"
#include "tests/model/clocks/rules.h"
#include "tests/model/clocks/search.h"

namespace slipstream::model::clocks {
namespace {

TEST(ClocksModelTest, HoldsWithEveryRuleKept) {
  const Outcome outcome = Search(Flaw::kNone);
  EXPECT_EQ(outcome.violation, Violation::kNone) << outcome.trace;
}

TEST(ClocksModelTest, FindsADisputedClockThatDrops) {
  EXPECT_EQ(Search(Flaw::kDisputedClockDrops).violation, Violation::kValueLost);
}

TEST(ClocksModelTest, FindsADisputedClockThatReads) {
  EXPECT_EQ(Search(Flaw::kDisputedClockReads).violation, Violation::kWrongAnswer);
}

TEST(ClocksModelTest, FindsALostValueThatIsNoDamage) {
  EXPECT_EQ(Search(Flaw::kLostValueIsNoDamage).violation, Violation::kWrongAnswer);
}

TEST(ClocksModelTest, FindsAnUnsetClockThatFindsDamage) {
  EXPECT_EQ(Search(Flaw::kUnsetClockFindsDamage).violation, Violation::kRemnantCalledDamage);
}

TEST(ClocksModelTest, FindsAValueThatIsGivenUpUnasked) {
  EXPECT_EQ(Search(Flaw::kGivesUpUnasked).violation, Violation::kNotHealed);
}

TEST(ClocksModelTest, FindsTheHorizonOfOneClock) {
  EXPECT_EQ(Search(Flaw::kHorizonOfOneClock).violation, Violation::kValueLost);
}

TEST(ClocksModelTest, FindsAHorizonThatNeverFalls) {
  EXPECT_EQ(Search(Flaw::kHorizonNeverFalls).violation, Violation::kValueLost);
}

TEST(ClocksModelTest, FindsAFloorThatWaitsForItsHorizon) {
  EXPECT_EQ(Search(Flaw::kFloorWaitsForItsHorizon).violation, Violation::kNotCollected);
}

}  // namespace
}  // namespace slipstream::model::clocks
