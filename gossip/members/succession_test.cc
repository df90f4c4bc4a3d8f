#include "gossip/members/succession.h"

#include <initializer_list>
#include <set>

#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gossip/members/change.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

class SuccessionTest : public testing::Test {
 protected:
  SuccessionTest() {
    for (NodeId id = 1; id <= 3; ++id)
      epoch_.seats.push_back({.id = id, .endpoint = "host:1", .node_id = id});
  }

  // The terms are numbered from 2 on.
  void Elect(std::initializer_list<NodeId> leaders) {
    for (const NodeId leader : leaders) epoch_ = Elected(epoch_, {.node_id = leader});
  }

  EpochProgress Ready() const {
    return {.cluster_id = 7, .epoch = epoch_.number, .is_ready = true};
  }

  Epoch epoch_{.cluster_id = 7, .number = 1, .tag = 1};
  Succession succession_{&epoch_};
};

TEST_F(SuccessionTest, ASureTermHelpsOnlyTheNextOne) {
  Elect({1, 2});
  epoch_ = Following(epoch_);
  EXPECT_TRUE(succession_.Follows(2));
  EXPECT_FALSE(succession_.Follows(0));
  Elect({3});
  EXPECT_FALSE(succession_.Follows(2));
}

TEST_F(SuccessionTest, EveryLeaderFromTheLastSureOneOnIsMissing) {
  Elect({1, 2, 3});
  EXPECT_EQ(succession_.Missing(2), (std::set<NodeId>{1, 2}));
  EXPECT_EQ(succession_.Missing(3), std::set<NodeId>{2});
  EXPECT_EQ(succession_.Missing(0), absl::nullopt);
}

TEST_F(SuccessionTest, ACatchUpCountsOnlyFromAReadyNodeAndInItsTerm) {
  Elect({1, 2});
  succession_.OnCaughtUp(1, {.cluster_id = 7, .epoch = epoch_.number});
  EXPECT_EQ(succession_.Missing(2), std::set<NodeId>{1});
  succession_.OnCaughtUp(1, Ready());
  EXPECT_EQ(succession_.Missing(2), std::set<NodeId>());
  Elect({1, 2});
  EXPECT_EQ(succession_.Missing(2), std::set<NodeId>{1});
}

TEST_F(SuccessionTest, ALeaderThatWasAdmittedAnewOrRemovedCannotBeAsked) {
  Elect({1, 2});
  epoch_.seats[0].actor = base::ActorId{9};
  EXPECT_EQ(succession_.Missing(2), absl::nullopt);
  epoch_ = Removed(epoch_, {1}, {});
  EXPECT_EQ(succession_.Missing(2), absl::nullopt);
}

TEST_F(SuccessionTest, NoTermIsListedAcrossAForcedEpochOrWithoutALineage) {
  Elect({1});
  epoch_ = Forced(Following(epoch_), 8);
  epoch_.tag = 0;
  Elect({2});
  EXPECT_TRUE(epoch_.terms.empty());
}

TEST_F(SuccessionTest, TermsAreUnpackedUpToTheirBoundAndOnlyInOrder) {
  while (epoch_.terms.size() < kTermsMax) Elect({1});
  epoch_.terms[0].admitted = base::ActorId{9};
  EXPECT_THAT(UnpackEpoch(PackEpoch(epoch_)), base::testing::IsOkAndHolds(epoch_));
  epoch_.terms.push_back(epoch_.terms.back());
  EXPECT_THAT(UnpackEpoch(PackEpoch(epoch_)).status().message(), testing::HasSubstr("terms, over"));
  epoch_.terms.erase(epoch_.terms.begin());
  EXPECT_THAT(UnpackEpoch(PackEpoch(epoch_)).status().message(), testing::HasSubstr("do not rise"));
}

}  // namespace
}  // namespace slipstream::gossip
