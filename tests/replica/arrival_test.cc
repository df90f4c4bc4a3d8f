// When a replica that has started should be sent clients: gossip/marks/arrival.h.

#include "gossip/marks/arrival.h"

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica.h"
#include "node/testing/replica_cluster.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

class ArrivalTest : public testing::Test {
 protected:
  enum class Epochs { kFounded, kNone };
  explicit ArrivalTest(Epochs epochs = Epochs::kFounded) {
    if (epochs == Epochs::kNone) cluster_.interceptor = HoldUpEpochs;
    cluster_.Put(0, "old", "v");
    Rest();
    cluster_.Kill(2);
    cluster_.Put(0, "new", "v");
    Rest();
  }

  void Rest() { cluster_.Run(absl::Seconds(3)); }
  std::string Awaited(size_t index = 2) { return cluster_.at(index).cluster().awaited; }
  void Empty() { cluster_.PutBack(2, std::make_unique<storage::MemoryFileSystem>()); }
  template <typename... Requests>
  void AnswerEach(const absl::StatusOr<PeerResponse>& with) {
    cluster_.interceptor = [with](size_t, size_t, const PeerRequest& request) {
      absl::optional<absl::StatusOr<PeerResponse>> answer;
      if ((std::holds_alternative<Requests>(request) || ...)) answer = with;
      return answer;
    };
  }
  // Pushes too: else a peer's audit would fill the node.
  void SlowRecords() {
    AnswerEach<FetchRecordsRequest, PushRecordsRequest>(absl::DeadlineExceededError("late"));
  }
  void ExpectArrivalOnceCallsWork() {
    Rest();
    ASSERT_EQ(cluster_.Get(2, "new"), absl::nullopt);
    EXPECT_THAT(Awaited(), HasSubstr("it is catching up with node"));
    cluster_.interceptor = nullptr;
    Rest();
    EXPECT_THAT(Awaited(), IsEmpty());
    EXPECT_EQ(cluster_.Get(2, "new"), "v");
  }

  ReplicaCluster cluster_{3};
};

class ArrivalBeforeEpochsTest : public ArrivalTest {
 protected:
  ArrivalBeforeEpochsTest() : ArrivalTest(Epochs::kNone) {}
};

TEST_F(ArrivalTest, ARestartedNodeWaitsForWhatItMissed) {
  SlowRecords();
  cluster_.Start(2);
  EXPECT_THAT(Awaited(), HasSubstr("yet to call"));
  ExpectArrivalOnceCallsWork();
}

TEST_F(ArrivalTest, AnEmptiedNodeWaitsUntilItIsFilledAndVotes) {
  SlowRecords();
  Empty();
  cluster_.Start(2);
  ExpectArrivalOnceCallsWork();
  EXPECT_THAT(cluster_.at(2).VoteProblem(), IsEmpty());
}

TEST_F(ArrivalTest, AnEmptiedNodeWaitsWhileItsAddressDoesNotLeadToItYet) {
  for (size_t from = 0; from < 3; ++from) cluster_.SetLink(from, 2, false);
  Empty();
  cluster_.StartWith(2, [](ReplicaOptions& options) { options.peers = {"node0"}; });
  Rest();
  EXPECT_EQ(Awaited(), "it may have to take the place of node2");
  for (size_t from = 0; from < 3; ++from) cluster_.SetLink(from, 2, true);
  for (int step = 0; step < 1000 && !Awaited().empty(); ++step)
    cluster_.Run(absl::Milliseconds(10));
  EXPECT_THAT(Awaited(), IsEmpty());
  EXPECT_THAT(cluster_.at(2).VoteProblem(), IsEmpty());
}

TEST_F(ArrivalTest, AnEmptiedNodeThatJoinsWaitsUntilItIsFilled) {
  SlowRecords();
  Empty();
  cluster_.StartWith(
      2, [](ReplicaOptions& options) { options.join = std::exchange(options.peers, {}); });
  ExpectArrivalOnceCallsWork();
}

TEST_F(ArrivalTest, AnEmptiedNodeWaitsForAVoterThatOthersReach) {
  cluster_.SetLink(2, 1, false);
  cluster_.SetLink(1, 2, false);
  Empty();
  cluster_.Start(2);
  for (int step = 0; step < 300; ++step) {
    cluster_.Run(absl::Milliseconds(10));
    ASSERT_TRUE(!Awaited().empty() || cluster_.at(2).VoteProblem().empty()) << step;
  }
}

TEST_F(ArrivalTest, ANodeThatIsYetToBeAddedDoesNotWaitForEverForAVoterThatIsDown) {
  const size_t added = cluster_.AddNode();
  cluster_.StartWith(added, [](ReplicaOptions& options) { options.peers = {"node0"}; });
  cluster_.Run(gossip::Arrival::kCallBackTime - absl::Milliseconds(1));
  EXPECT_EQ(Awaited(added), "it may have to take the place of node2");
  cluster_.Run(absl::Milliseconds(2));
  EXPECT_THAT(Awaited(added), IsEmpty());
}

TEST_F(ArrivalTest, AnEmptiedNodeDoesNotWaitForAMemberThatIsDown) {
  SlowRecords();
  cluster_.Kill(1);
  Empty();
  cluster_.Start(2);
  ExpectArrivalOnceCallsWork();
}

TEST_F(ArrivalTest, AnEmptiedNodeServesWhileItIsCutOffAndNotWhileItFills) {
  cluster_.Isolate(2, true);
  Empty();
  cluster_.Start(2);
  cluster_.Run(gossip::Arrival::kSearchTime - absl::Milliseconds(1));
  EXPECT_THAT(Awaited(), HasSubstr("reaches no peer"));
  cluster_.Run(absl::Milliseconds(2));
  EXPECT_THAT(Awaited(), IsEmpty());
  SlowRecords();
  cluster_.Isolate(2, false);
  ExpectArrivalOnceCallsWork();
}

TEST_F(ArrivalTest, ANodeWaitsToBeCalledBackUntilItsBackChannelIsOpen) {
  cluster_.SetLink(1, 2, false);
  cluster_.Start(2);
  cluster_.Run(absl::Seconds(1));
  EXPECT_EQ(Awaited(), "node1 does not reach it yet");
  cluster_.Run(absl::Seconds(10));
  EXPECT_THAT(Awaited(), IsEmpty());
  EXPECT_TRUE(cluster_.Seen(1, 2).reachable);
}

TEST_F(ArrivalBeforeEpochsTest, ANodeWaitsToBeCalledBackButNotForEver) {
  cluster_.SetLink(1, 2, false);
  cluster_.Start(2);
  cluster_.Run(gossip::Arrival::kCallBackTime - absl::Milliseconds(1));
  EXPECT_EQ(Awaited(), "node1 does not reach it yet");
  cluster_.Run(absl::Milliseconds(2));
  EXPECT_THAT(Awaited(), IsEmpty());
}

TEST_F(ArrivalTest, ACatchUpThatCannotSucceedKeepsNoNodeFromItsClients) {
  AnswerEach<FetchRecordsRequest>(
      PeerResponse(FetchRecordsResponse{.handled_count = 1}));  // The record is damaged.
  cluster_.Start(2);
  Rest();
  EXPECT_THAT(Awaited(), IsEmpty());
}

TEST_F(ArrivalTest, ABrokenConnectionDoesNotEndTheWait) {
  AnswerEach<ListChangesRequest, FetchRecordsRequest, PushRecordsRequest>(
      absl::UnavailableError("connection lost"));
  Empty();
  cluster_.Start(2);
  ExpectArrivalOnceCallsWork();
}

TEST_F(ArrivalTest, ANodeThatServesWithoutAVoteGoesOnWhenItsRoundBegins) {
  cluster_.Kill(1);
  Empty();
  cluster_.Start(2);
  Rest();
  AnswerEach<ListChangesRequest>(absl::DeadlineExceededError("late"));
  cluster_.Start(1);
  Rest();
  ASSERT_FALSE(cluster_.at(2).VoteProblem().empty());
  EXPECT_THAT(Awaited(), IsEmpty());
}

TEST_F(ArrivalTest, NeitherSideOfAHealedPartitionTurnsItsClientsAway) {
  cluster_.Start(2);
  Rest();
  cluster_.Isolate(2, true);
  cluster_.Put(0, "here", "v");
  cluster_.Put(2, "there", "v");
  Rest();
  SlowRecords();
  cluster_.Isolate(2, false);
  Rest();
  ASSERT_EQ(cluster_.Get(2, "here"), absl::nullopt);
  for (size_t index = 0; index < 3; ++index) EXPECT_THAT(Awaited(index), IsEmpty());
}

}  // namespace
}  // namespace slipstream::node
