// So many members that they take turns at gossip.
#include <cstddef>
#include <set>
#include <string>
#include <variant>

#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/testing/status_matchers.h"
#include "gossip/gossip.h"
#include "gossip/marks/level.h"
#include "gtest/gtest.h"
#include "node/messages/peer_messages.h"
#include "node/record/command.h"
#include "node/service/serial_call.h"
#include "tests/replica/epoch_fixture.h"

namespace slipstream::node {
namespace {

constexpr size_t kCount = 25;
constexpr absl::Duration kCycle = absl::Seconds((kCount - 1) / gossip::Gossip::kFanout);
constexpr size_t kLast = kCount - 1;

class ManyMembersTest : public EpochFixture {
 protected:
  ManyMembersTest() : EpochFixture(kCount, ReplicaCluster::DefaultOptions()) {
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    Rest();
    cluster_.deliveries.clear();
  }

  size_t CountReaching(size_t other) {
    size_t count = 0;
    for (size_t index = 0; index < kCount; ++index) {
      if (index != other && cluster_.Seen(index, other).reachable) ++count;
    }
    return count;
  }

  // From now on these calls of the last member fail, and all other calls are answered.
  template <typename... Requests>
  void LoseCallsOfLast() {
    cluster_.interceptor =
        [](size_t from, size_t,
           const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
      if (from != kLast || !(std::holds_alternative<Requests>(request) || ...))
        return absl::nullopt;
      return absl::UnavailableError("the connection is lost");
    };
  }

  // Returns how long it took.
  absl::StatusOr<absl::Duration> PutSerially(size_t index) {
    const absl::Time start = cluster_.now();
    absl::optional<absl::Status> outcome;
    ServeSerial(cluster_.service(index),
                {.kind = Command::Kind::kPut, .key = "k", .timeout = absl::Seconds(10)},
                [&outcome](auto result) { outcome = result.status(); });
    for (cluster_.Step(); !outcome.has_value();) cluster_.Run(absl::Milliseconds(20));
    if (!outcome->ok()) return *outcome;
    return cluster_.now() - start;
  }
};

TEST_F(ManyMembersTest, ANodeCallsAFewPeersInAnIntervalAndEachInACycle) {
  cluster_.Run(kCycle * 5 / 4);
  std::multiset<size_t> called;
  for (const ReplicaCluster::Delivery& each : cluster_.deliveries) {
    if (each.from == 0) called.insert(each.to);
  }
  for (size_t other = 1; other < kCount; ++other) {
    EXPECT_GE(called.count(other), 1) << other;
    EXPECT_LE(called.count(other), 2) << other;
  }
}

TEST_F(ManyMembersTest, AllHearOfALossWithinHalfACycleAndWithoutAStormOfCalls) {
  cluster_.Kill(kLast);
  cluster_.Run(kCycle / 2);
  EXPECT_EQ(CountReaching(kLast), 0);
  EXPECT_LT(cluster_.deliveries.size(), kCount * kCount);
}

TEST_F(ManyMembersTest, AllReachAMemberWithinASecondOfItsReturn) {
  cluster_.Kill(kLast);
  cluster_.Run(3 * kCycle);
  cluster_.Put(0, "missed", "1");
  cluster_.Start(kLast);
  cluster_.Run(absl::Seconds(1));
  EXPECT_EQ(CountReaching(kLast), kCount - 1);
  EXPECT_EQ(cluster_.Get(kLast, "missed"), "1");
}

TEST_F(ManyMembersTest, AWriteSpreadsSoonThoughItsPushesAndTheWordOfThemAreLost) {
  LoseCallsOfLast<PushRecordsRequest, AskStandingRequest>();
  cluster_.Put(kLast, "k", "v");
  cluster_.Step();
  ASSERT_EQ(cluster_.Get(0, "k"), absl::nullopt);
  cluster_.interceptor = nullptr;
  cluster_.Run(kCycle / 4);
  EXPECT_TRUE(cluster_.Converged());
}

TEST_F(ManyMembersTest, NewsThatIsLostIsToldAgainUntilItArrives) {
  cluster_.Kill(kLast);
  LoseCallsOfLast<AskStandingRequest>();
  cluster_.Start(kLast);
  cluster_.Run(3 * kCycle);
  cluster_.interceptor = nullptr;
  std::multiset<size_t> told;
  cluster_.observer = [&told](size_t from, size_t to, const PeerRequest& request, PeerResponse&) {
    const auto* const asked = std::get_if<AskStandingRequest>(&request);
    if (from == kLast && asked != nullptr && asked->has_news) told.insert(to);
  };
  cluster_.Run(3 * kCycle);
  for (size_t index = 0; index < kLast; ++index) EXPECT_EQ(told.count(index), 1) << index;
}

TEST_F(ManyMembersTest, RetriesThatKeepFailingComeAboutOnceInACycle) {
  LoseCallsOfLast<PushRecordsRequest, AskStandingRequest>();
  cluster_.Put(kLast, "k", "v");
  cluster_.Run(5 * kCycle);
  cluster_.deliveries.clear();
  cluster_.Run(kCycle * 5 / 4);
  std::multiset<size_t> asked;
  for (const ReplicaCluster::Delivery& each : cluster_.deliveries) {
    if (each.from == kLast && each.kind == PeerRequest(AskStandingRequest()).index())
      asked.insert(each.to);
  }
  for (size_t index = 0; index < kLast; ++index) {
    EXPECT_GE(asked.count(index), 1) << index;
    EXPECT_LE(asked.count(index), 2) << index;
  }
}

TEST_F(ManyMembersTest, ALeaderThatIsKilledIsReplacedWithinHalfACycle) {
  ASSERT_OK(PutSerially(0));
  Rest();
  size_t leader = 0;
  while (!ViewOf(leader).leads) ++leader;
  cluster_.Kill(leader);
  ASSERT_OK_AND_ASSIGN(const absl::Duration took, PutSerially((leader + 1) % kCount));
  EXPECT_LT(took, kCycle / 2);
}

TEST_F(ManyMembersTest, AMemberIsRemovedAndWritesAtAllGoOn) {
  ASSERT_OK(Remove(0, {"name24"}));
  cluster_.Kill(kLast);
  EXPECT_OK(PutAt(0, "k", gossip::Level::kAll));
}

TEST_F(ManyMembersTest, ANodeThatIsCutOffKnowsItWithinHalfACycle) {
  cluster_.Isolate(0, true);
  cluster_.Run(kCycle / 2);
  for (size_t other = 1; other < kCount; ++other) EXPECT_FALSE(cluster_.Seen(0, other).reachable);
}

TEST_F(ManyMembersTest, AMemberThatIsWipedBeforeAnybodyMissesItIsMetWithinASecond) {
  Wipe(kLast);
  cluster_.Run(absl::Seconds(1));
  for (size_t index = 0; index < kLast; ++index) {
    EXPECT_EQ(cluster_.Seen(index, kLast).summary->node_id, cluster_.at(kLast).engine().node_id());
  }
}

TEST_F(ManyMembersTest, ANodeWhoseClockJumpsAheadStopsSigningWithinTwoSeconds) {
  cluster_.SetClock(0, absl::Hours(24));
  cluster_.Run(absl::Seconds(2));
  EXPECT_THAT(cluster_.at(0).CheckClock(cluster_.NowOf(0)), HasReason("CLOCK_WRONG"));
}

// Three voters, and many machines at the edge.
class FewVotersTest : public EpochFixture {
 protected:
  FewVotersTest() : EpochFixture(3, ReplicaCluster::DefaultOptions()) {
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    for (size_t count = 3; count < kCount; ++count) {
      StartNew([](ReplicaOptions& options) {
        options.join = {"node0"};
        options.is_non_voter = true;
      });
    }
    cluster_.Run(5 * kCycle);
    EXPECT_EQ(EpochOf(0).seats.size(), kCount);
  }

  void SetLinksOfFirstVoter(bool up) {
    for (const size_t other : {1, 2}) {
      cluster_.SetLink(0, other, up);
      cluster_.SetLink(other, 0, up);
    }
  }
};

// No non-voter loses or finds anybody, so there is no gossip to tell of it.
TEST_F(FewVotersTest, VotersFindEachOtherWithinTwoIntervalsOfAPartitionsEnd) {
  for (int round = 0; round < 3; ++round) {
    SetLinksOfFirstVoter(false);
    cluster_.Run(4 * kCycle);
    ASSERT_THAT(PutAt(0, "k", gossip::Level::kQuorum), HasReason("LEVEL_UNREACHABLE"));
    SetLinksOfFirstVoter(true);
    cluster_.Run(absl::Seconds(2));
    ASSERT_TRUE(cluster_.Seen(0, 1).reachable && cluster_.Seen(0, 2).reachable);
    ASSERT_OK(PutAt(0, "k", gossip::Level::kAll));
  }
}

}  // namespace
}  // namespace slipstream::node
