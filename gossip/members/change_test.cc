#include "gossip/members/change.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/members/epoch.h"
#include "gossip/node_summary.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

using base::testing::StatusIs;
using testing::ElementsAre;
using testing::HasSubstr;

auto IsRefused(const char* why) {
  return StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr(why));
}

Candidate Node(NodeId node_id, const EpochProgress& progress = {}) {
  return {.endpoint = absl::StrCat("host", node_id, ":1"),
          .summary = {.node_id = node_id,
                      .actor = base::ActorId{100 * node_id},
                      .name = absl::StrCat("n", node_id)},
          .progress = progress};
}

std::vector<std::string> Names(const std::vector<Seat>& seats) {
  std::vector<std::string> names;
  for (const Seat& seat : seats) names.push_back(seat.name);
  return names;
}

class ChangeTest : public testing::Test {
 protected:
  SeatId SeatOf(NodeId node_id) const { return first_.SeatOf(node_id)->id; }

  // Three voters, and the non-voter n4.
  const Epoch first_ = Founded(7, {Node(1), Node(2), Node(3), Node(4, {.wants_no_vote = true})});
};

TEST_F(ChangeTest, TheFirstEpochTakesItsStateFromEveryFounder) {
  EXPECT_EQ(first_.number, 1);
  EXPECT_EQ(first_.Voters().size(), 3);
  EXPECT_EQ(first_.EarlierVoters().size(), 4);
}

TEST_F(ChangeTest, ALaterEpochTakesItFromTheVotersBefore) {
  ASSERT_OK_AND_ASSIGN(const Epoch next, Added(first_, Node(5), MemberRole::kJoining));
  EXPECT_EQ(next.number, 2);
  EXPECT_EQ(next.cluster_id, first_.cluster_id);
  EXPECT_EQ(next.Voters(), first_.Voters());
  EXPECT_THAT(Names(next.earlier), ElementsAre("n1", "n2", "n3"));
}

TEST_F(ChangeTest, NoTwoSeatsHaveOneNameOrOneAddress) {
  Candidate twin = Node(1);
  twin.summary.node_id = 5;
  ASSERT_OK_AND_ASSIGN(const Epoch next, Added(first_, twin, MemberRole::kNonVoter));
  EXPECT_EQ(next.SeatOf(5)->name, "n1-2");
  EXPECT_EQ(next.SeatOf(5)->endpoint[0], kNoAddress);
}

TEST_F(ChangeTest, AMemberThatIsAddedKeepsItsSeatAndAVoterItsVote) {
  EXPECT_EQ(Added(first_, Node(1), MemberRole::kJoining)->seats, first_.seats);
  EXPECT_EQ(Added(first_, Node(4), MemberRole::kJoining)->Find(SeatOf(4))->role,
            MemberRole::kJoining);
}

TEST_F(ChangeTest, TheIdOfASeatIsNeverGivenAgain) {
  const Epoch without = Removed(first_, {SeatOf(4)}, {});
  EXPECT_NE(Added(without, Node(4), MemberRole::kNonVoter)->SeatOf(4)->id, SeatOf(4));
}

TEST_F(ChangeTest, SeatsAreBounded) {
  Epoch epoch = first_;
  for (NodeId node_id = 5; node_id <= kSeatsMax; ++node_id) {
    ASSERT_OK_AND_ASSIGN(epoch, Added(epoch, Node(node_id), MemberRole::kNonVoter));
  }
  EXPECT_THAT(Added(epoch, Node(kSeatsMax + 1), MemberRole::kNonVoter), IsRefused("no more"));
}

TEST_F(ChangeTest, ARemovedNonVoterGivesItsWritesIfItCanBeReached) {
  EXPECT_THAT(Names(Removed(first_, {SeatOf(4)}, {4}).earlier),
              ElementsAre("n1", "n2", "n3", "n4"));
  EXPECT_THAT(Names(Removed(first_, {SeatOf(4)}, {}).earlier), ElementsAre("n1", "n2", "n3"));
}

TEST_F(ChangeTest, AReplacementGetsTheNameAndTheRoleButIsNoEarlierVoter) {
  ASSERT_OK_AND_ASSIGN(const Epoch next, Replaced(first_, *first_.SeatOf(3), Node(5)));
  ASSERT_EQ(next.Named("n3"), next.SeatOf(5));
  EXPECT_EQ(next.SeatOf(5)->endpoint, "host5:1");
  EXPECT_TRUE(next.Voters().contains(next.SeatOf(5)->id));
  EXPECT_EQ(next.EarlierVoters(), first_.Voters());
  EXPECT_FALSE(next.EarlierVoters().contains(next.SeatOf(5)->id));
  EXPECT_THAT(Replaced(first_, *first_.SeatOf(3), Node(2)), IsRefused("the member n2 already"));
}

TEST_F(ChangeTest, AForcedEpochIsOfANewClusterAndNeedsOnlyTheSurvivors) {
  const Epoch forced = Forced(Removed(first_, {SeatOf(2), SeatOf(3)}, {}), 8);
  EXPECT_EQ(forced.cluster_id, 8);
  EXPECT_EQ(forced.forced_from, 7);
  EXPECT_THAT(Names(forced.earlier), ElementsAre("n1"));
  EXPECT_FALSE(Following(forced).is_forced);
  EXPECT_EQ(Following(forced).forced_from, 7);
}

TEST_F(ChangeTest, OtherVotersNeedAMajorityThatIsReady) {
  const Epoch two = Removed(first_, {SeatOf(3)}, {});
  EXPECT_OK(CheckVoters(first_, two, {1, 2}));
  EXPECT_THAT(CheckVoters(first_, two, {1, 3, 4}), IsRefused("not ready: n2"));
  EXPECT_OK(CheckVoters(first_, Removed(first_, {SeatOf(4)}, {}), {}));
  EXPECT_THAT(CheckVoters(first_, Removed(first_, first_.Voters(), {}), {4}),
              IsRefused("no voter"));
}

TEST(CandidateTest, IsRefusedWithWhatToDo) {
  const Candidate own = Node(1, {.cluster_id = 7, .epoch = 3, .floor = {{.hlc = 50}}});
  EXPECT_OK(CheckCandidate(
      Node(2, {.cluster_id = 8, .epoch = 1, .is_alone = true, .floor = {{.hlc = 50}}}), own));
  EXPECT_THAT(CheckCandidate(Node(2, {.cluster_id = 8, .epoch = 1}), own),
              IsRefused("another cluster"));
  EXPECT_THAT(CheckCandidate(Node(2, {.floor = {{.hlc = 51}}}), own), IsRefused("start-over"));
}

TEST(CandidateTest, OfTwoLoneNodesTheOneYieldsThatHasForgottenLess) {
  const auto lone = [](uint64_t cluster_id, base::Hlc floor) {
    return EpochProgress{.cluster_id = cluster_id, .is_alone = true, .floor = {{.hlc = floor}}};
  };
  EXPECT_TRUE(Yields(lone(8, 10), lone(7, 20)));
  EXPECT_FALSE(Yields(lone(7, 20), lone(8, 10)));
  EXPECT_NE(Yields(lone(7, 10), lone(8, 10)), Yields(lone(8, 10), lone(7, 10)));
  EXPECT_FALSE(Yields({.cluster_id = 7}, lone(8, 20))) << "it is not alone";
}

}  // namespace
}  // namespace slipstream::gossip
