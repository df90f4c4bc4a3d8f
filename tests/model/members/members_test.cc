#include <cstdint>
#include <ostream>

#include "gtest/gtest.h"
#include "tests/model/members/flaw.h"
#include "tests/model/members/search.h"

namespace slipstream::model::members {

void PrintTo(const BrokenRule& rule, std::ostream* out) { *out << rule.name; }

namespace {

using ::testing::PrintToStringParamName;
using ::testing::ValuesIn;

TEST(MembersTest, HoldsWithEveryRuleKept) {
  constexpr uint64_t kRunCount = 5'000;
  const auto [finding, coverage] = Search({.seed_count = kRunCount});
  ASSERT_FALSE(finding.has_value()) << finding->run << "\n" << finding->trace;

  // Runs in which nothing happens, or of which nothing is asked, would hold as well.
  EXPECT_GT(coverage.epoch_count, kRunCount);
  EXPECT_GT(coverage.acknowledged_count, kRunCount);
  EXPECT_GT(coverage.collected_count, kRunCount);
  EXPECT_GT(coverage.excused_run_count, 0u);
  EXPECT_LT(coverage.excused_run_count, kRunCount / 5);
}

using FlawTest = ::testing::TestWithParam<BrokenRule>;

TEST_P(FlawTest, CausesItsViolation) {
  const BrokenRule& rule = GetParam();
  const Outcome outcome = Search({.flaw = rule.flaw,
                                  .wanted = rule.violation,
                                  .first_seed = rule.first_seed,
                                  .seed_count = 100'000});
  ASSERT_TRUE(outcome.finding.has_value());
  EXPECT_EQ(outcome.finding->violation, rule.violation);
}

INSTANTIATE_TEST_SUITE_P(BrokenRule, FlawTest, ValuesIn(BrokenRules().begin(), BrokenRules().end()),
                         PrintToStringParamName());

}  // namespace
}  // namespace slipstream::model::members
