#include "gossip/members/paxos.h"

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/contact.h"
#include "gossip/members/epoch.h"
#include "gtest/gtest.h"

namespace slipstream::gossip {
namespace {

using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using Progress = Proposal::Progress;

Ballot BallotOf(uint64_t round) { return {.round = round, .proposer = base::ActorId{5}}; }

// Values differ by the name of their one member.
Epoch Value(const std::string& name) {
  const Seat seat{.id = 1, .name = name, .endpoint = "host:1", .node_id = 10};
  return {.cluster_id = 7, .number = 2, .seats = {seat}, .earlier = {seat}};
}

Vote Ready(SeatId seat, const Promise& promise = {}) {
  return {.node_id = 10 * seat, .is_granted = true, .is_ready = true, .promise = promise};
}

Vote Recovering() { return {.node_id = 99, .is_granted = true, .is_recovering = true}; }

Promise Accepted(uint64_t round, const std::string& name) {
  return {.promised = BallotOf(9), .accepted_in = BallotOf(round), .accepted = Value(name)};
}

TEST(PromiseTest, RefusesALesserBallotAndKeepsWhatItHasAccepted) {
  Promise promise;
  ASSERT_TRUE(promise.Grant(BallotOf(2), Value("a")));
  ASSERT_TRUE(promise.Grant(BallotOf(9), Epoch()));
  EXPECT_FALSE(promise.Grant(BallotOf(8), Value("b")));
  EXPECT_FALSE(promise.Grant({.round = 9, .proposer = base::ActorId{4}}, Value("b")));
  EXPECT_EQ(promise, Accepted(2, "a"));
  EXPECT_TRUE(promise.Grant(BallotOf(9), Value("c")));
  EXPECT_EQ(promise, Accepted(9, "c"));
}

TEST(PromiseTest, IsUnpackedAsItWasPacked) {
  for (const Promise& promise : {Promise(), Promise{.promised = BallotOf(1)}, Accepted(2, "a")}) {
    EXPECT_THAT(UnpackPromise(PackPromise(promise)), IsOkAndHolds(promise));
  }
}

TEST(PromiseTest, IsRefusedIfItIsCutShort) {
  for (std::string bytes = PackPromise(Accepted(2, "a")); bytes.size() > 1;) {
    bytes.pop_back();
    EXPECT_THAT(UnpackPromise(bytes), StatusIs(absl::StatusCode::kInvalidArgument)) << bytes.size();
  }
}

class ProposalTest : public testing::Test {
 protected:
  Proposal proposal_{BallotOf(9), Value("own"), {{1, 10}, {2, 20}, {3, 30}}};
};

TEST_F(ProposalTest, TakesAMajorityInEachOfTwoPhases) {
  EXPECT_EQ(proposal_.proposed(), Epoch());
  EXPECT_EQ(proposal_.OnVote(1, Ready(1)), Progress::kWaiting);
  EXPECT_EQ(proposal_.OnVote(1, Ready(1)), Progress::kWaiting) << "the same voter again";
  EXPECT_EQ(proposal_.OnVote(2, Ready(2)), Progress::kPrepared);
  EXPECT_EQ(proposal_.proposed(), Value("own"));
  EXPECT_EQ(proposal_.OnVote(3, Ready(3)), Progress::kWaiting);
  EXPECT_EQ(proposal_.OnVote(2, Ready(2)), Progress::kChosen);
}

TEST_F(ProposalTest, ProposesWhatWasAcceptedInTheGreatestBallot) {
  proposal_.OnVote(1, Ready(1, Accepted(4, "later")));
  ASSERT_EQ(proposal_.OnVote(2, Ready(2, Accepted(3, "earlier"))), Progress::kPrepared);
  EXPECT_EQ(proposal_.proposed(), Value("later"));
}

TEST_F(ProposalTest, FailsAtAGreaterPromise) {
  EXPECT_EQ(proposal_.OnVote(1, {.node_id = 10, .promise = {.promised = BallotOf(10)}}),
            Progress::kFailed);
}

TEST_F(ProposalTest, ARecoveringNodeIsInNoMajority) {
  proposal_.OnVote(1, Ready(1));
  EXPECT_EQ(proposal_.OnVote(2, Recovering()), Progress::kWaiting);
  EXPECT_EQ(proposal_.OnVote(3, Vote()), Progress::kFailed);
}

TEST_F(ProposalTest, NeitherIsANodeThatIsNotReadyOrHasAnotherSeat) {
  proposal_.OnVote(1, Ready(1));
  EXPECT_EQ(proposal_.OnVote(2, Ready(1)), Progress::kWaiting);
  EXPECT_EQ(proposal_.OnVote(3, {.node_id = 30, .is_granted = true}), Progress::kFailed);
}

TEST_F(ProposalTest, AnAnswerFromEveryAddressSuffices) {
  for (const Progress end : {Progress::kPrepared, Progress::kChosen}) {
    EXPECT_EQ(proposal_.OnVote(1, Recovering()), Progress::kWaiting);
    EXPECT_EQ(proposal_.OnVote(2, Recovering()), Progress::kWaiting);
    EXPECT_EQ(proposal_.OnVote(3, Ready(3)), end);
  }
}

}  // namespace
}  // namespace slipstream::gossip
