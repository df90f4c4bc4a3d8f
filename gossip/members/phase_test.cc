#include "gossip/members/phase.h"

#include "absl/strings/string_view.h"
#include "base/error_reason.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

constexpr PhaseFacts kReady{.epoch = 5,
                            .ready_in = 5,
                            .has_peers = true,
                            .has_seat = true,
                            .is_sound = true,
                            .knows_unsafe_bound = true};

struct Row {
  absl::string_view what;
  void (*change)(PhaseFacts&);  // Of a node that is ready.
  Phase phase;
  absl::string_view reason;  // Of its refusal.
};

const Row kRows[] = {
    {"nothing has happened", [](PhaseFacts&) {}, Phase::kReady, ""},
    {"a new node without flags", [](PhaseFacts& facts) { facts = {}; }, Phase::kAlone, ""},
    {"a new node with --peers", [](PhaseFacts& facts) { facts = {.has_peers = true}; },
     Phase::kFounding, ""},
    {"a new node with --join", [](PhaseFacts& facts) { facts = {.awaits_cluster = true}; },
     Phase::kOutside, "NOT_A_MEMBER"},
    {"--join after a lone epoch", [](PhaseFacts& facts) { facts.awaits_cluster = true; },
     Phase::kOutside, "NOT_A_MEMBER"},
    {"nobody has added it", [](PhaseFacts& facts) { facts = {.epoch = 5}; }, Phase::kOutside,
     "NOT_A_MEMBER"},
    {"a new disk", [](PhaseFacts& facts) { facts = {.epoch = 5, .may_inherit = true}; },
     Phase::kRecovering, "LEVEL_UNREACHABLE"},
    {"lost records", [](PhaseFacts& facts) { facts.is_sound = facts.knows_unsafe_bound = false; },
     Phase::kRecovering, "LEVEL_UNREACHABLE"},
    {"admitted after that",
     [](PhaseFacts& facts) {
       facts.is_sound = false;
       facts.is_life_admitted = true;
     },
     Phase::kTransferring, ""},
    {"a new epoch", [](PhaseFacts& facts) { facts.epoch = 6; }, Phase::kTransferring, ""},
    {"a higher floor", [](PhaseFacts& facts) { facts.is_stale = true; }, Phase::kStale,
     "NODE_STALE"},
    {"it brings keys", [](PhaseFacts& facts) { facts.is_merging = facts.is_stale = true; },
     Phase::kMerging, "NODE_STALE"},
    {"it was removed", [](PhaseFacts& facts) { facts.is_removed = true; }, Phase::kRemoved,
     "NOT_A_MEMBER"},
    {"it starts over", [](PhaseFacts& facts) { facts.must_reopen = facts.is_removed = true; },
     Phase::kReopening, "NOT_A_MEMBER"},
};

TEST(PhaseTest, FollowsFromTheFacts) {
  for (const Row& row : kRows) {
    SCOPED_TRACE(row.what);
    PhaseFacts facts = kReady;
    row.change(facts);
    EXPECT_EQ(PhaseOf(facts), row.phase);
    EXPECT_EQ(base::ReasonOf(RefusalOf(facts, "here:1")), row.reason);
    EpochProgress progress;
    DescribePhase(facts, progress);
    EXPECT_EQ(progress.is_ready, row.phase == Phase::kReady);
  }
}

TEST(PhaseTest, ANodeAppliesUntilItHasASeatAndNeverOnceItIsRemoved) {
  const auto applies = [](PhaseFacts facts) {
    facts.wants_to_join = true;
    EpochProgress progress;
    DescribePhase(facts, progress);
    return progress.is_applying;
  };
  EXPECT_TRUE(applies({.epoch = 5}));
  EXPECT_TRUE(applies({.epoch = 1, .awaits_cluster = true, .has_seat = true}));
  EXPECT_FALSE(applies(kReady));
  EXPECT_FALSE(applies({.epoch = 5, .is_removed = true}));
}

}  // namespace
}  // namespace slipstream::gossip
