// Nodes whose clocks are wrong: what they sign would be held back or lose, so they sign nothing,
// and their peers say what they hold back, of whom and until when.

#include <cstddef>
#include <string>
#include <variant>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/replica/replica.h"
#include "node/testing/replica_cluster.h"
#include "storage/engine.h"
#include "storage/engine/write_stream.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using testing::HasSubstr;

constexpr storage::Mutation kPut{.key = "key", .value = "value"};

// Every way in which a client can have something written.
absl::Status Write(ReplicaCluster& cluster, size_t index) {
  return cluster.at(index).Write({kPut}, storage::Atomicity::kEach, cluster.NowOf(index)).status();
}

absl::Status Transact(ReplicaCluster& cluster, size_t index) {
  storage::Lsn lsn = 0;
  return cluster.at(index).Transact({}, {kPut}, cluster.NowOf(index), &lsn).status();
}

absl::Status CommitStream(ReplicaCluster& cluster, size_t index) {
  Replica& replica = cluster.at(index);
  storage::WriteStream stream(&replica.engine());
  SLIP_RETURN_IF_ERROR(replica.engine().Stream({kPut}, stream));
  storage::Lsn lsn = 0;
  return replica.CommitStream({}, stream, cluster.NowOf(index), &lsn).status();
}

void ExpectNoWrites(ReplicaCluster& cluster, size_t index, const std::string& why) {
  for (const absl::Status& status :
       {Write(cluster, index), Transact(cluster, index), CommitStream(cluster, index)}) {
    EXPECT_THAT(status, StatusIs(absl::StatusCode::kUnavailable, HasSubstr(why)));
    EXPECT_EQ(base::ReasonOf(status), base::kReasonClockWrong);
  }
  storage::Lsn lsn = 0;
  EXPECT_OK(cluster.at(index).Transact({}, {}, cluster.NowOf(index), &lsn)) << "it only compares";
  EXPECT_THAT(cluster.ClockProblem(index), HasSubstr(why));
}

void RestartWithClock(ReplicaCluster& cluster, size_t index, absl::Duration offset) {
  cluster.Kill(index);
  cluster.SetClock(index, offset);
  cluster.Start(index);
}

TEST(ReplicaClockTest, ANodeThatWasFastOnceTakesNoWritesUntilItsClockIsThere) {
  ReplicaCluster cluster(2);
  RestartWithClock(cluster, 0, absl::Hours(8));
  cluster.Put(0, "while fast", "1");
  cluster.Run(absl::Seconds(3));
  RestartWithClock(cluster, 0, absl::ZeroDuration());
  ExpectNoWrites(cluster, 0, "If a clock was ahead once");
  EXPECT_OK(Write(cluster, 1)) << "its clock was right all the time";

  // The other one says what it holds back, of whom and until when.
  cluster.Run(absl::Seconds(30));
  const MemberState member = cluster.Seen(1, 0);
  EXPECT_EQ(member.held_back_record_count, 1u);
  EXPECT_GT(member.held_back_until, cluster.now() + absl::Hours(7));
  EXPECT_LT(member.held_back_until, cluster.now() + absl::Hours(8));
  EXPECT_EQ(cluster.Get(1, "while fast"), absl::nullopt);

  // Eight hours later.
  RestartWithClock(cluster, 0, absl::Hours(8));
  cluster.Kill(1);
  cluster.SetClock(1, absl::Hours(8));
  cluster.Start(1);
  EXPECT_OK(Write(cluster, 0));
  cluster.Run(absl::Seconds(30));
  EXPECT_EQ(cluster.Get(1, "while fast"), "1");
  EXPECT_EQ(cluster.Seen(1, 0).held_back_record_count, 0u);
}

TEST(ReplicaClockTest, AClockFarFromMostOthersSignsNothing) {
  for (const absl::Duration offset : {absl::Hours(3), -absl::Hours(3)}) {
    ReplicaCluster cluster(3);
    RestartWithClock(cluster, 0, offset);
    cluster.Step();
    ExpectNoWrites(cluster, 0, offset > absl::ZeroDuration() ? "is 3h ahead" : "is 3h behind");
    for (size_t other : {1, 2}) {
      EXPECT_OK(Write(cluster, other));
      EXPECT_EQ(cluster.ClockProblem(other), "");
      EXPECT_EQ(cluster.Seen(other, 0).clock_ahead, offset);
    }
  }
}

TEST(ReplicaClockTest, HalfASecondIsWorthAWordAndNoMore) {
  ReplicaCluster cluster(3);
  RestartWithClock(cluster, 0, absl::Milliseconds(700));
  cluster.Step();
  EXPECT_THAT(cluster.ClockProblem(0), HasSubstr("700ms ahead"));
  EXPECT_OK(Write(cluster, 0));
}

TEST(ReplicaClockTest, AClockThatWasNeverSetSignsNothingWhoeverIsThere) {
  ReplicaCluster cluster(2);
  RestartWithClock(cluster, 0, absl::FromUnixSeconds(100) - cluster.now());
  ExpectNoWrites(cluster, 0, "it was never set");
}

TEST(ReplicaClockTest, ANodeAloneGoesOnWhateverItsClockSays) {
  ReplicaCluster cluster(1);
  cluster.Step();  // Its only endpoint leads to itself.
  cluster.Put(0, "key", "1");
  ASSERT_OK(cluster.at(0).engine().Flush(storage::Engine::FlushMode::kSync));
  RestartWithClock(cluster, 0, -absl::Hours(3));
  cluster.Step();
  EXPECT_OK(Write(cluster, 0));
  EXPECT_EQ(cluster.ClockProblem(0), "");
}

// Sets the wall clock of node 0 while it runs. Returns whether it wants the clocks compared.
bool StepClock(ReplicaCluster& cluster, absl::Duration offset) {
  cluster.SetClock(0, offset);
  return cluster.at(0).clock().Observe(cluster.NowOf(0), cluster.now() - absl::UnixEpoch(),
                                       absl::ZeroDuration);
}

TEST(ReplicaClockTest, ALeapStopsWritesAtOnceAlsoIfItCutsTheNodeOff) {
  ReplicaCluster cluster(3);
  cluster.Run(absl::Seconds(3));
  EXPECT_FALSE(StepClock(cluster, absl::ZeroDuration()));
  EXPECT_FALSE(StepClock(cluster, absl::Seconds(30)));
  EXPECT_OK(Write(cluster, 0));

  EXPECT_TRUE(StepClock(cluster, absl::Seconds(30) + absl::Hours(2)));
  cluster.Isolate(0, true);
  ExpectNoWrites(cluster, 0, "is 2h ahead");
  cluster.Run(absl::Seconds(20));
  ExpectNoWrites(cluster, 0, "is 2h ahead");

  // The others have leapt as well, so it was right after all.
  for (size_t other : {1, 2}) cluster.SetClock(other, absl::Seconds(30) + absl::Hours(2));
  cluster.Isolate(0, false);
  cluster.Run(absl::Seconds(20));
  EXPECT_OK(Write(cluster, 0));
}

TEST(ReplicaClockTest, ALeapAtANodeThatIsCutOffHoldsCallsForAMoment) {
  ReplicaCluster cluster(3);
  cluster.Run(absl::Seconds(3));
  StepClock(cluster, absl::ZeroDuration());
  cluster.Isolate(0, true);
  cluster.Run(absl::Seconds(20));
  EXPECT_TRUE(StepClock(cluster, absl::Minutes(5)));
  cluster.Step();
  cluster.Run(absl::Milliseconds(1200));
  EXPECT_FALSE(cluster.at(0).Admits({}, gossip::Level::kOne));
  cluster.Run(absl::Milliseconds(400));
  EXPECT_TRUE(cluster.at(0).Admits({}, gossip::Level::kOne));
  EXPECT_OK(Write(cluster, 0));
}

TEST(ReplicaClockTest, ANodeThatBootsAheadAdmitsNoCallBeforeItKnows) {
  ReplicaCluster cluster(3);
  cluster.Run(absl::Seconds(3));
  RestartWithClock(cluster, 0, absl::Hours(2));
  absl::optional<absl::Status> written;
  cluster.at(0).Admit({}, gossip::Level::kOne, absl::Seconds(5),
                      [&](const absl::Status&) { written = Write(cluster, 0); });
  EXPECT_EQ(written, absl::nullopt);
  cluster.Run(absl::Seconds(1));
  EXPECT_EQ(base::ReasonOf(written.value()), base::kReasonClockWrong);
}

TEST(ReplicaClockTest, OneTrustedPeerSufficesToFindThatANodeHasBootedWithAWrongClock) {
  for (const size_t count : {2, 3}) {
    ReplicaCluster cluster(count);
    cluster.Run(absl::Seconds(3));
    if (count == 3) cluster.Kill(2);
    RestartWithClock(cluster, 0, absl::Hours(2));
    cluster.Run(absl::Seconds(5));
    ExpectNoWrites(cluster, 0, "is 2h ahead");
    EXPECT_OK(Write(cluster, 1));
    RestartWithClock(cluster, 0, absl::ZeroDuration());
    cluster.Run(absl::Seconds(5));
    EXPECT_OK(Write(cluster, 0));
  }
}

TEST(ReplicaClockTest, AWrongClockStaysWrongWhenItsWitnessesStop) {
  ReplicaCluster cluster(3);
  RestartWithClock(cluster, 0, absl::Hours(2));
  cluster.Run(absl::Seconds(3));
  for (size_t other : {1, 2}) cluster.Kill(other);
  cluster.Run(absl::Seconds(20));
  ExpectNoWrites(cluster, 0, "is 2h ahead");
}

absl::Status PutAtQuorum(ReplicaCluster& cluster, size_t node) {
  const base::Version version = cluster.Put(node, "key", "after the pause").versions[0];
  absl::optional<absl::Status> outcome;
  cluster.at(node).Await({.token = {version},
                          .level = gossip::Level::kQuorum,
                          .timeout = absl::Seconds(5),
                          .first_written = version.hlc,
                          .done = [&](const absl::Status& status, auto) { outcome = status; }});
  cluster.Run(absl::Seconds(2));
  return outcome.value();
}

TEST(ReplicaClockTest, AQuorumWriteOfAPausedMachineHasAnUnknownOutcome) {
  ReplicaCluster cluster(3);
  cluster.Run(absl::Seconds(5));
  // Ten minutes pass for the others, and node 0 hears nothing of them.
  for (size_t other : {1, 2}) cluster.SetClock(other, absl::Minutes(10));
  cluster.Put(1, "key", "during the pause");
  cluster.Put(2, "key", "during the pause");
  EXPECT_THAT(PutAtQuorum(cluster, 0),
              StatusIs(absl::StatusCode::kDeadlineExceeded, HasSubstr("a clock is wrong")));
  ExpectNoWrites(cluster, 0, "behind");
}

// Its time to live would be counted from before the pause.
TEST(ReplicaClockTest, SoHasOneThatFollowsAPauseInWhichNobodyWrote) {
  for (const size_t count : {2, 3}) {
    ReplicaCluster cluster(count);
    cluster.Run(absl::Seconds(5));
    for (size_t other = 1; other < count; ++other) cluster.SetClock(other, absl::Minutes(10));
    EXPECT_THAT(PutAtQuorum(cluster, 0),
                StatusIs(absl::StatusCode::kDeadlineExceeded, HasSubstr("a clock is wrong")));
    EXPECT_OK(Write(cluster, 1));
  }
}

TEST(ReplicaClockTest, ATroubleOfAllClocksLeavesAllNodesTheirClients) {
  ReplicaCluster cluster(3);
  for (size_t index : {0, 1, 2}) RestartWithClock(cluster, index, absl::Minutes(5));
  cluster.Run(absl::Seconds(5));
  cluster.Put(0, "key", "1");
  cluster.Run(absl::Seconds(1));
  for (size_t index : {0, 1, 2}) RestartWithClock(cluster, index, absl::ZeroDuration());
  cluster.Run(absl::Seconds(15));
  for (size_t index : {0, 1, 2}) {
    const gossip::Fitness fitness = cluster.at(index).FitnessAt(cluster.now());
    EXPECT_FALSE(fitness.Can(gossip::Duty::kWrite));
    EXPECT_TRUE(fitness.Can(gossip::Duty::kTakeClients));
  }
}

// The protocol's own time never goes back, the wall clock does.
TEST(ReplicaClockTest, AClockThatWasSetRightIsMeasuredAsItIsNow) {
  ReplicaCluster cluster(3);
  RestartWithClock(cluster, 0, absl::Hours(1));
  cluster.at(0).NoteClockLead(absl::Hours(1));
  cluster.Step();
  EXPECT_EQ(cluster.at(0).clock().error(), absl::ZeroDuration());
  EXPECT_OK(cluster.at(0).Write({kPut}, storage::Atomicity::kEach, cluster.now()));
}

}  // namespace
}  // namespace slipstream::node
