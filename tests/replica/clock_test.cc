// Nodes whose clocks are wrong: what they sign would be held back or lose, so they sign nothing,
// and their peers say what they hold back, of whom and until when.

#include <cstddef>
#include <string>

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
  EXPECT_THAT(cluster.at(index).ClockProblem(cluster.NowOf(index)), HasSubstr(why));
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
      EXPECT_EQ(cluster.at(other).ClockProblem(cluster.now()), "");
      EXPECT_EQ(cluster.Seen(other, 0).clock_ahead, offset);
    }
  }
}

TEST(ReplicaClockTest, HalfASecondIsWorthAWordAndNoMore) {
  ReplicaCluster cluster(3);
  RestartWithClock(cluster, 0, absl::Milliseconds(700));
  cluster.Step();
  EXPECT_THAT(cluster.at(0).ClockProblem(cluster.NowOf(0)), HasSubstr("700ms ahead"));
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
  EXPECT_EQ(cluster.at(0).ClockProblem(cluster.NowOf(0)), "");
}

TEST(ReplicaClockTest, ALeapStopsWritesAtOnceAlsoWhereNoPeerCanBeAsked) {
  ReplicaCluster cluster(3);
  cluster.Run(absl::Seconds(3));
  const auto step_clock = [&cluster](absl::Duration offset) {
    cluster.SetClock(0, offset);
    return cluster.at(0).ObserveClocks(cluster.NowOf(0), cluster.now() - absl::UnixEpoch());
  };
  EXPECT_FALSE(step_clock(absl::ZeroDuration()));
  cluster.Isolate(0, true);
  cluster.Run(absl::Seconds(20));
  EXPECT_FALSE(step_clock(absl::Seconds(30)));
  EXPECT_OK(Write(cluster, 0));
  EXPECT_TRUE(step_clock(absl::Seconds(30) + absl::Hours(2)));
  ExpectNoWrites(cluster, 0, "is 2h ahead");
  cluster.Run(absl::Seconds(20));
  ExpectNoWrites(cluster, 0, "is 2h ahead");

  // The others have leapt as well, so it was right after all.
  for (size_t other : {1, 2}) cluster.SetClock(other, absl::Seconds(30) + absl::Hours(2));
  cluster.Isolate(0, false);
  cluster.Run(absl::Seconds(20));
  EXPECT_OK(Write(cluster, 0));
}

// The protocol's own time never goes back, the wall clock does.
TEST(ReplicaClockTest, AClockThatWasSetRightIsMeasuredAsItIsNow) {
  ReplicaCluster cluster(3);
  RestartWithClock(cluster, 0, absl::Hours(1));
  cluster.at(0).NoteClockLead(absl::Hours(1));
  cluster.Step();
  EXPECT_EQ(cluster.at(0).clock_error(), absl::ZeroDuration());
  EXPECT_OK(cluster.at(0).Write({kPut}, storage::Atomicity::kEach, cluster.now()));
}

}  // namespace
}  // namespace slipstream::node
