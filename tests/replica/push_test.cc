// New writes on their way to the peers, and what a replica knows of its peers.
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/digest.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/record/record_groups.h"
#include "node/replica/push_gathering.h"
#include "node/replica/replica.h"
#include "node/store/feed.h"
#include "node/testing/replica_cluster.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/precondition.h"
#include "tests/replica/marks_fixture.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using testing::HasSubstr;
using testing::SizeIs;

constexpr size_t kPushKind = 3;

size_t CountPushes(const ReplicaCluster& cluster, size_t to) {
  size_t count = 0;
  for (const auto& delivery : cluster.deliveries) {
    if (delivery.to == to && delivery.kind == kPushKind) ++count;
  }
  return count;
}

class ReplicaPushTest : public testing::Test {
 protected:
  void SetUp() override { cluster_.Step(); }  // Everybody has met everybody.

  ReplicaCluster cluster_{3};
};

TEST_F(ReplicaPushTest, AWriteReachesAllPeersAtOnceWithoutARepair) {
  cluster_.Put(0, "a", "1");
  cluster_.Delete(1, "b");
  cluster_.Step();
  EXPECT_TRUE(cluster_.Converged());
  for (size_t index = 0; index < 3; ++index) {
    EXPECT_EQ(cluster_.Get(index, "a"), "1");
    EXPECT_EQ(cluster_.at(index).repair_stats().repair_count, 0);
    EXPECT_EQ(cluster_.at(index).engine().stats().tombstone_count, 1);
  }
  EXPECT_EQ(cluster_.at(0).push_stats().pushed_record_count, 2);
  EXPECT_EQ(cluster_.at(2).push_stats().received_record_count, 2);
  EXPECT_EQ(cluster_.at(0).push_stats().dropped_record_count, 0);
}

TEST_F(ReplicaPushTest, ACallWaitsForItsRecordsToBeDurable) {
  const storage::WriteResult written = cluster_.Put(0, "a", "1");
  Outbox outbox;
  cluster_.at(0).Tick(cluster_.now(), outbox);
  ASSERT_THAT(outbox.calls, SizeIs(2));
  for (const PeerCall& call : outbox.calls) {
    EXPECT_EQ(call.request.index(), kPushKind);
    EXPECT_EQ(call.release_lsn, written.lsn);
    EXPECT_EQ(call.timeout, cluster_.at(0).options().call_timeout);
  }
}

TEST_F(ReplicaPushTest, HasOutgoingTellsOfQueuedWrites) {
  EXPECT_FALSE(cluster_.at(0).has_outgoing());
  cluster_.Put(0, "a", "1");
  EXPECT_TRUE(cluster_.at(0).has_outgoing());
  Outbox outbox;
  cluster_.at(0).Tick(cluster_.now(), outbox);
  EXPECT_FALSE(cluster_.at(0).has_outgoing());
}

TEST_F(ReplicaPushTest, ABatchIsOneGroup) {
  cluster_.Write(0, {{.key = "a", .value = "1"}, {.key = "b", .value = "2"}});
  Outbox outbox;
  cluster_.at(0).Tick(cluster_.now(), outbox);
  const auto& push = std::get<PushRecordsRequest>(outbox.calls[0].request);
  ASSERT_THAT(push.groups, SizeIs(1));
  EXPECT_THAT(push.groups.Unpack(0), SizeIs(2));
}

TEST_F(ReplicaPushTest, ATransactionIsOneGroupAndAConflictPushesNothing) {
  const std::vector<storage::Mutation> pair = {{.key = "a", .value = "1"},
                                               {.key = "b", .value = "2"}};
  const storage::Precondition absent{.kind = storage::Precondition::Kind::kAbsent, .key = "a"};
  storage::Lsn lsn = 0;
  ASSERT_OK(cluster_.at(0).Transact({absent}, pair, cluster_.now(), &lsn));
  EXPECT_EQ(lsn, 3u);
  Outbox outbox;
  cluster_.at(0).Tick(cluster_.now(), outbox);
  const auto& push = std::get<PushRecordsRequest>(outbox.calls[0].request);
  ASSERT_THAT(push.groups, SizeIs(1));
  EXPECT_THAT(push.groups.Unpack(0), SizeIs(2));
  // The conflict tells of records that are not durable: its answer has to wait for them.
  lsn = 0;
  EXPECT_THAT(cluster_.at(0).Transact({absent}, pair, cluster_.now(), &lsn),
              StatusIs(absl::StatusCode::kAborted));
  EXPECT_EQ(lsn, 3u);
  EXPECT_FALSE(cluster_.at(0).has_outgoing());
}

// Returns the push that the next write of node 0 makes. Nobody gets it.
PushRecordsRequest NextPush(ReplicaCluster& cluster, const std::vector<storage::Mutation>& writes) {
  SLIP_CHECK_OK(cluster.at(0).Write(writes, storage::Atomicity::kEach, cluster.now()).status());
  Outbox outbox;
  cluster.at(0).Tick(cluster.now(), outbox);
  return std::get<PushRecordsRequest>(outbox.calls.at(0).request);
}

TEST_F(ReplicaPushTest, RecordsTravelAsTheyAreStoredUnlessAMemberCompressesOtherwise) {
  const auto last_form = [this] {
    absl::optional<RecordGroups::Form> form;
    cluster_.observer = [&form](size_t, size_t, const PeerRequest& request, PeerResponse&) {
      if (const auto* push = std::get_if<PushRecordsRequest>(&request)) form = push->groups[0].form;
    };
    cluster_.Put(0, "text", std::string(1000, 'a'));
    cluster_.Step();
    cluster_.observer = nullptr;
    return form;
  };
  EXPECT_EQ(last_form(), RecordGroups::Form::kStoredEach);
  cluster_.Kill(2);
  cluster_.StartWith(2, [](ReplicaOptions& options) {
    options.storage.compression = storage::Compression::kNone;
  });
  cluster_.Run(absl::Seconds(5));
  EXPECT_EQ(last_form(), RecordGroups::Form::kPlain);
  EXPECT_EQ(cluster_.at(2).engine().stats().stored_value_bytes, 1000);
  EXPECT_TRUE(cluster_.Converged());
}

TEST_F(ReplicaPushTest, AChangeOfAnyByteOfAStoredRecordIsRefused) {
  const PushRecordsRequest push = NextPush(cluster_, {{.key = "a", .value = "1"}});
  const std::string sound(push.groups.StoredAt(0));
  ASSERT_OK(CheckStored(sound));
  for (size_t index = 0; index < sound.size(); ++index) {
    std::string bytes = push.groups.bytes();
    ++bytes[bytes.size() - sound.size() + index];
    absl::string_view rest = bytes;
    EXPECT_TRUE(RecordGroups::TakeFront(rest, [](const RecordRef&) { return true; }).empty());
    EXPECT_THAT(CheckStored(rest.substr(bytes.size() - sound.size())),
                StatusIs(absl::StatusCode::kInvalidArgument));
  }
}

TEST_F(ReplicaPushTest, AWatchAtAPeerSeesEachValueOfAKeyInOnePush) {
  Feed& feed = cluster_.at(1).store().feed();
  const Feed::Id id = feed.Subscribe(storage::RangeOfPrefix("a"), [] {});
  ASSERT_OK(cluster_.Answer(
      0, 1, NextPush(cluster_, {{.key = "a", .value = "1"}, {.key = "a", .value = "2"}})));
  EXPECT_THAT(feed.Take(id).value(), SizeIs(2));
  feed.Unsubscribe(id);
}

TEST_F(ReplicaPushTest, OnlyAWriteThatHadLostBeforeItsPushIsSuperseded) {
  const PushRecordsRequest push = NextPush(
      cluster_,
      {{.key = "a", .value = "1"}, {.key = "a", .value = "2"}, {.key = "b", .value = "lost"}});
  ASSERT_OK(cluster_.at(1).Write({{.key = "b", .value = "later"}}, storage::Atomicity::kEach,
                                 cluster_.now() + absl::Seconds(1)));
  ASSERT_OK_AND_ASSIGN(const PeerResponse answer, cluster_.Answer(0, 1, push));
  const auto& superseded = std::get<PushRecordsResponse>(answer).superseded;
  ASSERT_THAT(superseded, SizeIs(1));
  EXPECT_EQ(superseded[0].hlc, push.groups[0].last_hlc);
}

TEST_F(ReplicaPushTest, HasNoMoreCallsUnderWayThanAllowed) {
  std::vector<PeerCall> calls;
  for (int i = 0; i < 10; ++i) {
    cluster_.Put(0, std::to_string(i), "value");
    Outbox outbox;
    cluster_.at(0).Tick(cluster_.now(), outbox);
    for (PeerCall& call : outbox.calls) calls.push_back(std::move(call));
  }
  EXPECT_THAT(calls, SizeIs(2 * cluster_.at(0).options().push_calls_max));
  // An answer makes room: the rest goes in one call.
  Outbox outbox;
  const PushRecordsResponse answer{.applied_count = 1, .actor = cluster_.at(1).engine().actor()};
  cluster_.at(0).OnReply(calls[0].call_id, PeerResponse(answer), WireBytes{}, cluster_.now(),
                         outbox);
  ASSERT_THAT(outbox.calls, SizeIs(1));
  EXPECT_THAT(std::get<PushRecordsRequest>(outbox.calls[0].request).groups, SizeIs(8));
}

TEST_F(ReplicaPushTest, AnUnreachablePeerGetsNothing) {
  cluster_.Kill(2);
  cluster_.Run(absl::Seconds(3));
  const size_t before = CountPushes(cluster_, 2);
  for (int i = 0; i < 10; ++i) {
    cluster_.Put(0, std::to_string(i), "value");
    cluster_.Step();
  }
  EXPECT_EQ(CountPushes(cluster_, 2), before);
  EXPECT_EQ(cluster_.Root(0), cluster_.Root(1));
  EXPECT_EQ(cluster_.at(0).push_stats().dropped_record_count, 0);
}

TEST_F(ReplicaPushTest, AFailedPushIsCountedAndTheLossFoundOutSoon) {
  cluster_.SetLink(0, 2, false);
  cluster_.Put(0, "a", "1");
  cluster_.Step();
  EXPECT_EQ(cluster_.at(0).push_stats().dropped_record_count, 1);
  cluster_.Run(absl::Milliseconds(300));
  EXPECT_FALSE(cluster_.Seen(0, 2).reachable);
}

TEST_F(ReplicaPushTest, WhatDoesNotFitTheQueueIsDroppedAndRepaired) {
  ReplicaOptions options = ReplicaCluster::DefaultOptions();
  options.push_queue_bytes_max = 4096;
  ReplicaCluster cluster(2, options);
  cluster.Step();
  for (int i = 0; i < 20; ++i) cluster.Put(0, std::to_string(i), std::string(1000, 'x'));
  EXPECT_EQ(cluster.at(0).push_stats().dropped_record_count, 17);
  cluster.Run(absl::Seconds(3));
  EXPECT_TRUE(cluster.Converged());
}

TEST_F(ReplicaPushTest, ABatchLargerThanAMessageIsLeftToCatchUp) {
  ReplicaOptions options = ReplicaCluster::DefaultOptions();
  options.message_bytes_max = 8192;
  ReplicaCluster cluster(2, options);
  cluster.Step();
  const std::string value(5000, 'x');
  cluster.Write(0, {{.key = "a", .value = value}, {.key = "b", .value = value}});
  cluster.Step();
  EXPECT_EQ(cluster.at(0).push_stats().dropped_record_count, 2);
  EXPECT_EQ(cluster.at(1).repair_stats().received_record_count, 2);
  EXPECT_EQ(cluster.Get(1, "a"), value);
  EXPECT_TRUE(cluster.Converged());
}

TEST(ReplicaAloneTest, MakesNoPushesAndIsNeverDue) {
  ReplicaCluster cluster(1);
  cluster.Run(absl::Seconds(5));
  EXPECT_TRUE(cluster.Seen(0, 0).self);
  cluster.Put(0, "a", "1");
  EXPECT_FALSE(cluster.at(0).has_outgoing());
}

// Members.

TEST_F(ReplicaPushTest, MembersTellWhoIsThere) {
  cluster_.Kill(2);
  cluster_.Put(1, "a", "1");
  cluster_.Run(absl::Seconds(3));
  EXPECT_THAT(cluster_.at(0).cluster().members, SizeIs(3));
  EXPECT_TRUE(cluster_.Seen(0, 0).self);
  EXPECT_OK(cluster_.Seen(0, 0).error);
  EXPECT_TRUE(cluster_.Seen(0, 1).reachable);
  EXPECT_OK(cluster_.Seen(0, 1).error);
  EXPECT_EQ(cluster_.Seen(0, 1).summary->name, "name1");
  EXPECT_EQ(cluster_.Seen(0, 1).summary->root, cluster_.Root(1));
  EXPECT_EQ(cluster_.Seen(0, 1).summary->key_count, 1);
  EXPECT_GE(*cluster_.Seen(0, 1).last_seen, cluster_.now() - absl::Seconds(1.1));
  EXPECT_FALSE(cluster_.Seen(0, 2).reachable);
  EXPECT_THAT(cluster_.Seen(0, 2).error, StatusIs(absl::StatusCode::kUnavailable));
  EXPECT_LE(*cluster_.Seen(0, 2).last_seen, cluster_.now() - absl::Seconds(3));
}

TEST_F(ReplicaPushTest, ACopiedDataDirectoryIsReportedAndNotUsed) {
  // Node 2 answers as if it had node 1's identity.
  cluster_.interceptor =
      [this](size_t, size_t to,
             const PeerRequest& request) -> absl::optional<absl::StatusOr<PeerResponse>> {
    if (to != 2 || request.index() != 0) return absl::nullopt;
    NodeSummary summary{.node_id = cluster_.at(1).engine().node_id(), .name = "copy"};
    return PeerResponse(ExchangeRootsResponse{.responder = summary});
  };
  cluster_.Run(absl::Seconds(2));
  EXPECT_TRUE(cluster_.Seen(0, 1).reachable);
  EXPECT_FALSE(cluster_.Seen(0, 2).reachable);
  EXPECT_THAT(cluster_.Seen(0, 2).error,
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("copy of the other")));
  const size_t before = CountPushes(cluster_, 2);
  cluster_.Put(0, "a", "1");
  cluster_.Step();
  EXPECT_EQ(CountPushes(cluster_, 2), before);
}

TEST_F(ReplicaPushTest, AReplyToNothingIsIgnored) {
  Outbox outbox;
  cluster_.at(0).OnReply(999'999, absl::UnavailableError("late"), WireBytes{}, cluster_.now(),
                         outbox);
  EXPECT_TRUE(outbox.calls.empty());
}

TEST(ReplicaLevelTest, AWriteWaitsForAMajorityThatComesBackInTime) {
  ReplicaCluster cluster(3);
  cluster.Run(absl::Seconds(5));
  cluster.Isolate(0, true);
  const base::Version version = cluster.Put(0, "k", "v").versions[0];
  absl::optional<absl::Status> outcome;
  cluster.at(0).Await({.token = {version},
                       .level = gossip::Level::kQuorum,
                       .timeout = absl::Seconds(30),
                       .first_written = version.hlc,
                       .done = [&](const absl::Status& status, auto) { outcome = status; }});
  cluster.Run(absl::Seconds(5));
  ASSERT_TRUE(absl::IsUnavailable(cluster.at(0).CheckLevel(gossip::Level::kQuorum)));
  cluster.Isolate(0, false);
  cluster.Run(absl::Seconds(5));
  EXPECT_EQ(outcome, absl::OkStatus());
}

// Pushes under a steady load: which writes wait for each other, and for how long.
class GatheringTest : public MarksFixture {
 protected:
  void SetUp() override { MakeSteady(); }

  void MakeSteady() {
    for (int count = 0; count < PushGathering::kSteadyCount; ++count) {
      ASSERT_TRUE(LeavesAtOnce());
      Pass(absl::Milliseconds(1));
    }
  }

  void Pass(absl::Duration duration) {
    cluster_.Run(duration);
    cluster_.Step();
  }

  // Makes a write at node 0.
  bool LeavesAtOnce(const std::string& value = "v") {
    last_ = Put(0, "key", value);
    cluster_.Step();
    return HasLeft();
  }

  bool HasLeft() { return Covers(1, last_) && Covers(2, last_); }

  void ExpectNoWait(size_t index, gossip::Level level) {
    const absl::Time began_at = cluster_.now();
    EXPECT_OK(Await(index, last_, level));
    EXPECT_EQ(cluster_.now(), began_at);
  }

  base::Version last_;
};

TEST_F(GatheringTest, WritesShareAPushWithinFiveMillisecondsOfTheFirst) {
  cluster_.deliveries.clear();
  for (int count = 0; count < 5; ++count) {
    EXPECT_FALSE(LeavesAtOnce());
    Pass(absl::Milliseconds(1));
  }
  EXPECT_TRUE(HasLeft());
  EXPECT_EQ(CountCalls<PushRecordsRequest>(), 2);
}

TEST_F(GatheringTest, OnlyTheFirstWriteWakesTheProtocol) {
  ASSERT_FALSE(LeavesAtOnce());
  Put(0, "second");
  EXPECT_FALSE(cluster_.at(0).has_outgoing());
}

TEST_F(GatheringTest, NeitherALoneWriteNorABurstWaits) {
  Pass(PushGathering::kSteadyPauseMax);
  for (int count = 0; count < 2 * PushGathering::kSteadyCount; ++count) EXPECT_TRUE(LeavesAtOnce());
}

TEST_F(GatheringTest, ALevelDoesNotWait) {
  for (const gossip::Level level : {gossip::Level::kQuorum, gossip::Level::kAll}) {
    ASSERT_FALSE(LeavesAtOnce());
    ExpectNoWait(0, level);
  }
}

TEST_F(GatheringTest, ALevelDoesNotWaitForAWriteThatIsQueuedAfterItsWaitBegan) {
  PushGathering gathering(/*queue_bytes_max=*/1 << 20);
  PushBatch batch{.after = 1, .through = 2};
  batch.groups.Add({RecordRef{.key = "key"}});
  gathering.OnAwaited(batch.through);
  for (int count = 0; count <= PushGathering::kSteadyCount; ++count) {
    gathering.OnQueued(batch);
    EXPECT_TRUE(gathering.Release(cluster_.now() + absl::Milliseconds(count)));
  }
}

TEST_F(GatheringTest, TokensAtAnotherNodeDoNotWaitAndSeldomAsk) {
  cluster_.deliveries.clear();
  for (int count = 0; count < 200; ++count) {
    last_ = Put(0, "key");
    ExpectNoWait(1, gossip::Level::kOne);
    Pass(absl::Milliseconds(1));
  }
  EXPECT_EQ(CountCalls<AskStandingRequest>(), 4);
}

TEST_F(GatheringTest, ATokenFromTheFutureDoesNotEndItForGood) {
  const base::Version future{base::HlcFromTime(cluster_.now() + absl::Hours(1)), last_.actor};
  EXPECT_FALSE(Await(0, future, gossip::Level::kOne).ok());
  MakeSteady();
  EXPECT_FALSE(LeavesAtOnce());
}

TEST_F(GatheringTest, EnoughForAPushLeavesAtOnce) {
  for (size_t count = 1; count < PushGathering::kGroupsMax; ++count) ASSERT_FALSE(LeavesAtOnce());
  EXPECT_TRUE(LeavesAtOnce());
  const std::string value(PushGathering::kBytesMax / 16, 'v');
  for (int count = 1; count < 16; ++count) ASSERT_FALSE(LeavesAtOnce(value));
  EXPECT_TRUE(LeavesAtOnce(value));
}

TEST_F(GatheringTest, ANodeThatStopsHoldsNothingBack) {
  ASSERT_FALSE(LeavesAtOnce());
  cluster_.at(0).LimitWaits(absl::Seconds(1));
  cluster_.Step();
  EXPECT_TRUE(HasLeft());
  EXPECT_TRUE(LeavesAtOnce());
}

TEST_F(GatheringTest, UnsyncedWritesDoNotWait) {
  cluster_.Kill(0);
  cluster_.StartWith(
      0, [](ReplicaOptions& options) { options.storage.sync = storage::SyncPolicy::kInterval; });
  Rest();
  MakeSteady();
  EXPECT_TRUE(LeavesAtOnce());
}

}  // namespace
}  // namespace slipstream::node
