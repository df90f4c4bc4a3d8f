#include "gossip/condition.h"

#include <iterator>
#include <set>

#include "absl/strings/match.h"
#include "base/error_reason.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

using Kind = Condition::Kind;

TEST(ConditionTest, EachKindHasANameOfItsOwnAndASentence) {
  std::set<absl::string_view> names;
  for (const ConditionTraits& row : ConditionTable()) {
    EXPECT_TRUE(names.insert(row.name).second) << row.name;
    for (const char* const member : {"", "n2"}) {
      const std::string text = Describe({row.kind, "detail", member});
      EXPECT_FALSE(text.empty() || absl::StrContains(text, '$')) << row.name;
    }
  }
}

TEST(ConditionTest, WhatMakesANodeUnreadyShowsInACheck) {
  for (const ConditionTraits& row : ConditionTable()) {
    const Fitness fitness{{{row.kind}}, {Duty::kTakeClients}};
    EXPECT_TRUE(fitness.Can(Duty::kTakeClients) || !row.check.empty()) << row.name;
  }
}

TEST(ConditionTest, NoNodeRelievesAnotherOfADutyThatItWouldGiveUpItself) {
  for (const ConditionTraits& row : ConditionTable()) {
    for (const Duty duty : kAllDuties) {
      const Fitness relieved{{{row.kind}}, {duty}};
      EXPECT_TRUE(relieved.Can(duty) || !CanRelieve(relieved.conditions, duty)) << row.name;
    }
  }
}

TEST(ConditionTest, ADutyThatNoRowHasNamedIsBarred) {
  const auto new_duty = static_cast<Duty>(std::size(kAllDuties));
  for (const ConditionTraits& row : ConditionTable())
    EXPECT_FALSE(Fitness{{{row.kind}}}.Can(new_duty)) << row.name;
}

TEST(ConditionTest, AFullDiskCostsItsClientsOnlyWhileAnotherNodeTakesThem) {
  Fitness fitness{{{Kind::kDiskFull}}};
  EXPECT_TRUE(fitness.Can(Duty::kTakeClients));
  fitness.relieved = {Duty::kTakeClients, Duty::kRead};
  EXPECT_FALSE(fitness.Can(Duty::kTakeClients));
  EXPECT_TRUE(fitness.Can(Duty::kRead));
}

TEST(ConditionTest, TheGravestObstacleIsNamed) {
  const Fitness fitness{{{Kind::kFarBehind}, {Kind::kDiskSlow}, {Kind::kStale}}};
  EXPECT_EQ(base::ReasonOf(RefusalFor(*fitness.Obstacle(Duty::kBackUp))), "NODE_STALE");
}

TEST(ConditionTest, ADetailStaysText) {
  EXPECT_THAT(Describe({Kind::kDiskErrors, "$0 $9"}), testing::EndsWith(": $0 $9"));
}

}  // namespace
}  // namespace slipstream::gossip
