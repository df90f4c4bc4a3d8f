#include "node/page/shard_map.h"

#include <string>

#include "base/digest.h"
#include "gtest/gtest.h"

namespace slipstream::node {
namespace {

constexpr int kPatienceSeconds = 60;
const ShardSet kAll = ~ShardSet();

// Returns the first shards, those that are not '.' in `picture`.
ShardSet Shards(const std::string& picture) {
  ShardSet shards;
  for (size_t i = 0; i < picture.size(); ++i) shards[i] = picture[i] != '.';
  return shards;
}

class ShardMapTest : public testing::Test {
 protected:
  struct Second {
    ShardSet written;                    // Here.
    absl::optional<ShardSet> differing;  // What the member says if it is asked; none: nobody looks.
  };

  // Lets a second pass, and returns the states of the first four shards.
  std::string Look(const Second& second = {}) {
    own_.looked_at += absl::Seconds(1);
    wall_ += absl::Seconds(1);
    for (int shard = 0; shard < base::kShardCount; ++shard) {
      if (second.written[shard]) own_.changed_at[shard] = own_.looked_at;
    }
    if (second.written.any()) own_.root = base::Sha256(own_.root->view());
    if (member_.reachable && gossips_) member_.last_seen = wall_;
    map_.OnLook(member_, wall_, limits_);
    wanted_ = map_.WantsComparison();
    if (wanted_ && second.differing.has_value()) map_.OnCompared(*second.differing);
    std::string states;
    for (const ShardState state : map_.Conclude()) states.push_back(static_cast<char>(state));
    return states.substr(0, 4);
  }

  absl::Time wall_ = absl::FromUnixSeconds(1'700'000'000);
  OwnShards own_{.root = base::Digest{}};
  MemberState member_{.reachable = true, .summary = NodeSummary{.run = 1}};
  ShardMap::AgeLimits limits_{.patience = absl::Seconds(kPatienceSeconds)};
  ShardMap map_{&own_};
  bool gossips_ = true;
  bool wanted_ = false;
};

TEST_F(ShardMapTest, EqualRootsNeedNoQuestion) {
  EXPECT_EQ(Look(), "====");
  EXPECT_FALSE(wanted_);
}

TEST_F(ShardMapTest, NothingIsKnownOfAMemberThatWasNeverSeen) {
  member_ = {};
  EXPECT_EQ(Look({.written = Shards("w")}), "????");
  EXPECT_FALSE(wanted_);
}

TEST_F(ShardMapTest, AMemberThatIsDownLacksWhatWasWrittenSince) {
  Look();
  member_.reachable = false;
  EXPECT_EQ(Look({.written = Shards(".w")}), "=x==");
  for (int i = 0; i < 2 * kPatienceSeconds; ++i) Look();
  EXPECT_EQ(Look({.written = Shards("...w")}), "=x=x");
}

TEST_F(ShardMapTest, AnAgreementCountsForWhatWasWrittenBeforeIt) {
  Look({.written = Shards("w")});
  member_.last_agreed_at = wall_ + absl::Milliseconds(1);
  member_.reachable = false;
  EXPECT_EQ(Look({.written = Shards(".w")}), "=x==");
}

TEST_F(ShardMapTest, AClockThatIsSetBackHidesNoWrite) {
  member_.last_agreed_at = wall_;
  Look();
  wall_ -= absl::Hours(1);
  member_.reachable = false;
  EXPECT_EQ(Look({.written = Shards("w")}), "x===");
}

TEST_F(ShardMapTest, AWriteIsOnItsWayUntilItIsOverdue) {
  Look();
  EXPECT_EQ(Look({.written = Shards("ww"), .differing = Shards("xx")}), "~~==");
  EXPECT_EQ(Look({.differing = Shards("x")}), "~===");
  EXPECT_EQ(Look({.differing = Shards("x")}), "~===");
  EXPECT_EQ(Look({.differing = Shards("x")}), "x===");
}

TEST_F(ShardMapTest, AnOldRootHidesNoDifference) {
  Look();
  gossips_ = false;
  for (int i = 0; i < 5; ++i) Look({.differing = Shards("x")});
  EXPECT_EQ(Look({.differing = Shards("x")}), "x===");
}

TEST_F(ShardMapTest, ConstantWritesAreNoDifferenceWhileRepairsFindAgreement) {
  Look();
  for (int i = 0; i < 3 * kPatienceSeconds; ++i) {
    if (i % 25 == 0) member_.last_agreed_at = wall_;
    ASSERT_EQ(Look({.written = Shards("w"), .differing = Shards("x")}), "~===");
  }
  EXPECT_TRUE(map_.repair().shards.none());
}

TEST_F(ShardMapTest, WritesToAllShardsNeedNoQuestionUntilAgreementIsOverdue) {
  Look();
  for (int i = 0; i < kPatienceSeconds; ++i) {
    ASSERT_EQ(Look({.written = kAll, .differing = kAll}), "~~~~");
    ASSERT_FALSE(wanted_);
  }
  EXPECT_EQ(Look({.written = kAll, .differing = kAll}), "xxxx");
}

TEST_F(ShardMapTest, PatienceGrowsWithTheCycle) {
  Look();
  limits_.patience *= 2;
  for (int i = 0; i < 2 * kPatienceSeconds; ++i) {
    ASSERT_EQ(Look({.written = kAll, .differing = kAll}), "~~~~");
  }
  EXPECT_EQ(Look({.written = kAll, .differing = kAll}), "xxxx");
}

TEST_F(ShardMapTest, AnEqualRootNeedsNoQuestionUntilTheNextOneIsOverdue) {
  Look();
  gossips_ = false;
  limits_.root_delay = absl::Seconds(20);
  const absl::Time due = wall_ + ShardMap::kRootAgeMax + limits_.root_delay;
  while (wall_ < due) {
    Look();
    ASSERT_FALSE(wanted_);
  }
  Look();
  EXPECT_TRUE(wanted_);
}

TEST_F(ShardMapTest, WhatWasKnownEndsWithTheMembersRun) {
  member_.last_agreed_at = wall_;
  Look();
  member_.summary = NodeSummary{.root = base::Sha256("another"), .run = 2};
  EXPECT_EQ(Look(), "????");
  EXPECT_EQ(Look({.differing = Shards("x")}), "x===");
}

TEST_F(ShardMapTest, TreesThatSettleAreNotCompared) {
  own_.settling = true;
  EXPECT_EQ(Look({.differing = kAll}), "????");
  own_.settling = false;
  member_.summary->settling = true;
  EXPECT_EQ(Look({.differing = kAll}), "????");
}

TEST_F(ShardMapTest, ARepairCountsTheShardsThatAreEqualAgain) {
  member_.last_agreed_at = wall_;
  Look();
  member_.reachable = false;
  Look({.written = Shards("www")});
  member_.reachable = true;
  EXPECT_EQ(Look(), "????");
  EXPECT_EQ(map_.repair().healed_count, 0u);
  EXPECT_EQ(Look({.differing = Shards("..xx")}), "==xx");
  EXPECT_EQ(map_.repair().shards, Shards("xxxx"));
  EXPECT_EQ(map_.repair().healed_count, 2u);
  EXPECT_EQ(map_.repair().ended_at, absl::nullopt);
  Look({.differing = ShardSet()});
  EXPECT_EQ(map_.repair().healed_count, 4u);
  EXPECT_EQ(map_.repair().ended_at, own_.looked_at);

  member_.reachable = false;
  Look({.written = Shards("w")});
  EXPECT_EQ(map_.repair().shards, Shards("x"));
  EXPECT_EQ(map_.repair().ended_at, absl::nullopt);
}

}  // namespace
}  // namespace slipstream::node
