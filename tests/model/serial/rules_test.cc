#include "tests/model/serial/rules.h"

#include "gtest/gtest.h"
#include "tests/model/serial/search.h"

namespace slipstream::model::serial {
namespace {

testing::AssertionResult EndsWith(const Scenario& scenario, Violation expected) {
  const Outcome outcome = Search(scenario);
  return testing::AssertionResult(outcome.violation == expected)
         << "violation " << static_cast<int>(outcome.violation) << " after: " << outcome.trace;
}

TEST(SerialModelTest, ThreeWritesInThreeTermsAreLinearizable) {
  EXPECT_TRUE(EndsWith({.write_count = 3}, Violation::kNone));
}

TEST(SerialModelTest, TwoWritesInFourTermsAreLinearizable) {
  EXPECT_TRUE(EndsWith({.term_count = 4}, Violation::kNone));
}

TEST(SerialModelTest, APutLastsAndIsSeenWhileLeadersAreLostOneAtATime) {
  EXPECT_TRUE(EndsWith({.term_count = 4, .write_count = 0, .loses_only_sure_leaders = true},
                       Violation::kNone));
}

TEST(SerialModelTest, APutMayBeUndoneAfterTwoUnsureTerms) {
  EXPECT_TRUE(EndsWith({.write_count = 0}, Violation::kPutUndone));
}

TEST(SerialModelTest, FindsALeaderThatAlwaysRewrites) {
  EXPECT_TRUE(EndsWith({.term_count = 1, .write_count = 0, .flaw = Flaw::kAlwaysRewrites},
                       Violation::kPutUndone));
}

TEST(SerialModelTest, FindsALeaderThatRewritesUntilItIsSureItself) {
  EXPECT_TRUE(EndsWith({.term_count = 2, .write_count = 0, .flaw = Flaw::kRewritesUntilSure},
                       Violation::kPutUndone));
}

TEST(SerialModelTest, FindsAPollWithoutVersions) {
  EXPECT_TRUE(EndsWith({.term_count = 1, .write_count = 0, .flaw = Flaw::kPollWithoutVersions},
                       Violation::kPutMissed));
}

TEST(SerialModelTest, FindsALeaderThatNeverRewrites) {
  EXPECT_TRUE(EndsWith({.flaw = Flaw::kNeverRewrites}, Violation::kNotLinearizable));
}

TEST(SerialModelTest, FindsAReportWithoutAMajority) {
  EXPECT_TRUE(EndsWith({.flaw = Flaw::kReportsWithoutMajority}, Violation::kNotLinearizable));
}

TEST(SerialModelTest, FindsTrustInTheStableMark) {
  EXPECT_TRUE(EndsWith({.flaw = Flaw::kSureByStableMark}, Violation::kNotLinearizable));
}

TEST(SerialModelTest, FindsTrustInADirectoryThatHasLostData) {
  EXPECT_TRUE(EndsWith({.flaw = Flaw::kSureByLostDirectory}, Violation::kNotLinearizable));
}

TEST(SerialModelTest, FindsTrustInTheLastLeaderAlone) {
  EXPECT_TRUE(
      EndsWith({.term_count = 4, .flaw = Flaw::kSureByLastLeader}, Violation::kNotLinearizable));
}

TEST(SerialModelTest, FindsASureTermThatNoMajorityHolds) {
  EXPECT_TRUE(EndsWith({.flaw = Flaw::kToldWithoutMajority}, Violation::kNotLinearizable));
}

}  // namespace
}  // namespace slipstream::model::serial
