#include <algorithm>
#include <array>
#include <optional>
#include <ostream>

#include "gtest/gtest.h"
#include "tests/model/event.h"
#include "tests/model/property.h"
#include "tests/model/protocol.h"
#include "tests/model/scenario.h"
#include "tests/model/search.h"
#include "tests/model/state.h"

namespace slipstream::model {

void PrintTo(const Scenario& scenario, std::ostream* out) { *out << scenario.name; }

namespace {

using ::testing::PrintToStringParamName;
using ::testing::ValuesIn;

using ProtocolTest = ::testing::TestWithParam<Scenario>;

TEST_P(ProtocolTest, HoldsInEveryState) {
  const Outcome outcome = Search(GetParam());
  EXPECT_EQ(outcome.violation, std::nullopt) << InWords(outcome);
  EXPECT_TRUE(outcome.is_complete);
}

INSTANTIATE_TEST_SUITE_P(Small, ProtocolTest, ValuesIn(SmallScenarios()), PrintToStringParamName());

using FlawTest = ::testing::TestWithParam<Scenario>;

TEST_P(FlawTest, CausesAViolationThatItsTraceRepeats) {
  Scenario scenario = GetParam();
  const Outcome outcome = Search(scenario);
  ASSERT_TRUE(outcome.violation.has_value()) << InWords(outcome);

  State state{.world = {.budget = scenario.budget}};
  for (const Event& event : outcome.trace) state = After(state, event, scenario.flaw);
  EXPECT_EQ(FindViolation(state, scenario.properties.front(), scenario.flaw), outcome.violation);

  scenario.flaw = Flaw::kNone;
  const Outcome without_flaw = Search(scenario, outcome.depth);
  EXPECT_EQ(without_flaw.violation, std::nullopt) << InWords(without_flaw);
}

INSTANTIATE_TEST_SUITE_P(BrokenRule, FlawTest, ValuesIn(BrokenRules()), PrintToStringParamName());
INSTANTIATE_TEST_SUITE_P(Limit, FlawTest, ValuesIn(Limits()), PrintToStringParamName());

TEST(SearchTest, FindsAShortestTraceAndStopsAtTheDepth) {
  const Scenario scenario{.budget = {.writes = 3}, .flaw = Flaw::kStretchOverGap};
  // A gap takes two writes, and the push of the second.
  EXPECT_EQ(Search(scenario).trace.size(), 3u);
  const Outcome shallow = Search(scenario, 2);
  EXPECT_EQ(shallow.violation, std::nullopt);
  EXPECT_FALSE(shallow.is_complete);
}

TEST(SearchTest, CountsTheStatesOfOneWrite) {
  // Before the write, one. Then each of two interchangeable peers lacks, holds or covers it: six.
  EXPECT_EQ(Search({.budget = {.writes = 1}}).state_count, 1u + 6u);
}

TEST(StateTest, FingerprintTellsRolesApartButNotNames) {
  const auto fingerprint = [](int writer, int caller, int source) {
    State state;
    state.nodes[writer].written.Add(1);
    state.links[caller][source].is_source = true;
    return state.Fingerprint();
  };
  std::array<int, kNodeCount> names = {0, 1, 2};
  do {
    EXPECT_EQ(fingerprint(names[0], names[1], names[2]), fingerprint(0, 1, 2));
    EXPECT_NE(fingerprint(names[0], names[1], names[0]), fingerprint(0, 1, 2));
  } while (std::next_permutation(names.begin(), names.end()));
}

}  // namespace
}  // namespace slipstream::model
