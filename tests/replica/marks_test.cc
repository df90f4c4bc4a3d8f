// Marks between replicas: levels, tokens, lines that break, and the audit.

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/marks/audit.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/level.h"
#include "gtest/gtest.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica.h"
#include "node/store/replica_store.h"
#include "node/testing/replica_cluster.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"
#include "tests/replica/marks_fixture.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using gossip::Level;
using testing::HasSubstr;

class MarksTest : public MarksFixture {
 protected:
  // Node 2 takes a push for answered and applies nothing, as a fault of the program might.
  void SwallowPush(absl::string_view key) {
    const base::Version version = Put(0, key);
    LedgerOf(2).Raise(version);
    cluster_.SetLink(0, 2, false);
    cluster_.Step();
    cluster_.SetLink(0, 2, true);
  }
};

// Until the first epoch is founded, the lists of --peers say who the members are.
class BeforeEpochsTest : public MarksFixture {
 protected:
  BeforeEpochsTest() : MarksFixture(ReplicaCluster::DefaultOptions(), Epochs::kNone) {}
};

TEST_F(MarksTest, OnePushToEachReachesEveryLevel) {
  cluster_.deliveries.clear();
  const base::Version version = Put(0, "k");
  EXPECT_OK(Await(0, version, Level::kAll));
  EXPECT_EQ(cluster_.deliveries.size(), 2);
  EXPECT_TRUE(Covers(2, version));
}

TEST_F(MarksTest, ALevelIsUnknownAndThenRefusedWithoutItsMembers) {
  cluster_.Kill(2);
  EXPECT_OK(Await(0, Put(0, "k"), Level::kQuorum));
  EXPECT_THAT(Await(0, Put(0, "k"), Level::kAll), HasReason(gossip::kReasonOutcomeUnknown));
  cluster_.Kill(1);
  EXPECT_THAT(Await(0, Put(0, "k"), Level::kQuorum), HasReason(gossip::kReasonOutcomeUnknown));
  Rest();
  EXPECT_THAT(cluster_.at(0).CheckLevel(Level::kQuorum),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("node1 is not reachable")));
}

TEST_F(MarksTest, AWriteThatHadLostIsToldSo) {
  const base::Version loser = Put(0, "k");
  Put(1, "k");
  const base::Version winner = Put(1, "k");
  ASSERT_OK(Await(0, loser, Level::kAll));
  ASSERT_EQ(superseded_.size(), 1);
  EXPECT_EQ(superseded_[0].by, winner);
}

TEST_F(MarksTest, AWriteThatHadLostIsToldSoAlsoIfAHeartbeatOvertakesThePush) {
  const base::Version loser = Put(0, "k");
  Put(1, "k");
  Put(1, "k");
  cluster_.Isolate(2, true);
  Replica& writer = cluster_.at(0);
  absl::optional<size_t> superseded_count;
  writer.Await({.token = {loser},
                .level = Level::kQuorum,
                .timeout = absl::Seconds(5),
                .first_written = loser.hlc,
                .done = [&](const absl::Status&, auto told) { superseded_count = told.size(); }});
  Outbox sent;
  writer.Tick(cluster_.now(), sent);
  const auto push = std::find_if(sent.calls.begin(), sent.calls.end(), [](const PeerCall& call) {
    return call.endpoint == "node1" && std::holds_alternative<PushRecordsRequest>(call.request);
  });
  ASSERT_NE(push, sent.calls.end());
  const auto answer = cluster_.Answer(0, 1, push->request, push->scope);
  cluster_.Run(absl::Milliseconds(200));
  EXPECT_EQ(superseded_count, absl::nullopt);
  Outbox ended;
  writer.OnReply(push->call_id, answer, {}, cluster_.now(), ended);
  for (auto& each : ended.answers) each();
  EXPECT_EQ(superseded_count, 1);
}

TEST_F(BeforeEpochsTest, MembersThatDisagreeRefuseLevels) {
  cluster_.at(1).SetPeers({"node0", "node1"}, cluster_.now());
  Rest();
  EXPECT_THAT(cluster_.at(0).CheckLevel(Level::kQuorum), HasReason(gossip::kReasonMembersDiffer));
  EXPECT_THAT(cluster_.at(1).CheckLevel(Level::kQuorum), HasReason(gossip::kReasonMembersDiffer));
}

TEST_F(MarksTest, AQuorumReadFetchesTheNewestAndWritesItBack) {
  const base::Version theirs = Put(1, "theirs");
  Put(0, "own");
  ASSERT_OK_AND_ASSIGN(const storage::ReadResult read, cluster_.Read(0, "theirs", Level::kAll));
  EXPECT_EQ(read.version, theirs);
  EXPECT_EQ(cluster_.Get(2, "theirs"), "v");
  cluster_.Kill(1);
  ASSERT_OK(cluster_.Read(0, "own", Level::kQuorum));
  EXPECT_EQ(cluster_.Get(2, "own"), "v");
  cluster_.Kill(2);
  EXPECT_THAT(cluster_.Read(0, "own", Level::kQuorum), HasReason(gossip::kReasonLevelUnreachable));
}

TEST_F(MarksTest, AQuorumReadOfEqualCopiesMovesNoValue) {
  ASSERT_OK(Await(0, Put(0, "k"), Level::kAll));
  cluster_.deliveries.clear();
  ASSERT_OK(cluster_.Read(1, "k", Level::kAll));
  EXPECT_EQ(CountCalls<ReadVersionsRequest>(), cluster_.deliveries.size());
}

TEST_F(MarksTest, ATokenFetchesTheWritesOfADeadNodeFromAnother) {
  cluster_.Isolate(2, true);
  const base::Version version = Put(0, "k");
  ASSERT_OK(Await(0, version, Level::kQuorum));
  cluster_.Kill(0);
  cluster_.Isolate(2, false);
  EXPECT_OK(Await(2, version, Level::kOne));
  EXPECT_EQ(cluster_.Get(2, "k"), "v");
}

TEST_F(MarksTest, ATokenOfALostWriteIsRefused) {
  const base::Version version = Put(0, "k");
  Wipe(0);
  Rest();
  EXPECT_THAT(Await(1, version, Level::kOne), HasReason(gossip::kReasonTokenAhead));
}

TEST_F(MarksTest, ALostWriteIsNotSettledByALaterOneThatLasted) {
  const base::Version lost = Put(0, "lost");
  const base::Version kept = Put(0, "kept");
  ASSERT_OK(cluster_.Read(1, "kept", Level::kAll));
  Wipe(0);
  cluster_.Run(absl::Seconds(20));
  ASSERT_TRUE(Covers(2, kept));
  EXPECT_THAT(Await(2, lost, Level::kQuorum), HasReason(gossip::kReasonWriteUntraceable));
}

TEST_F(MarksTest, AWriteIsNotSupersededByALaterOneOfTheSamePush) {
  const auto record = [](const char* key, base::Hlc hlc) {
    return storage::Record{.key = key, .version = {hlc, base::ActorId{7}}, .sequence = hlc};
  };
  const base::Version winner = Put(1, "lost");
  storage::Lsn lsn = 0;
  const PushRecordsRequest push{.groups = {{record("k", 1)}, {record("lost", 2)}, {record("k", 3)}},
                                .stretch = {.actor = base::ActorId{7}, .through = 3}};
  ASSERT_OK_AND_ASSIGN(const PeerResponse answer,
                       cluster_.at(1).Answer(push, cluster_.now(), &lsn, cluster_.at(0).caller()));
  const auto& pushed = std::get<PushRecordsResponse>(answer);
  EXPECT_EQ(pushed.applied_count, 2u);
  ASSERT_EQ(pushed.superseded.size(), 1u);
  EXPECT_EQ(pushed.superseded[0].by, winner);
}

TEST_F(MarksTest, ACallerThatDoesNotSayWhoItIsIsNoMember) {
  // Then node 1 has a member whose id it has not heard.
  cluster_.Kill(2);
  Restart(1);
  Rest();
  storage::Lsn lsn = 0;
  EXPECT_THAT(cluster_.at(1).Answer(PushRecordsRequest(), cluster_.now(), &lsn, PeerCaller()),
              HasReason(gossip::kReasonNotAMember));
}

TEST_F(MarksTest, ARecordThatIsHeldBackBlocksTheMark) {
  cluster_.Kill(2);
  cluster_.SetClock(2, -absl::Seconds(70));
  cluster_.Start(2);
  Rest();
  const base::Version version = Put(0, "k");
  Rest();
  EXPECT_FALSE(Covers(2, version));
  cluster_.Run(absl::Seconds(20));
  EXPECT_TRUE(Covers(2, version));
  EXPECT_EQ(cluster_.Get(2, "k"), "v");
}

TEST_F(MarksTest, AStreamedCommitReachesItsLevelByCatchUp) {
  Replica& replica = cluster_.at(0);
  storage::WriteStream stream(&replica.engine());
  ASSERT_OK(
      replica.engine().Stream({{.key = "a", .value = "1"}, {.key = "b", .value = "2"}}, stream));
  storage::Lsn lsn = 0;
  ASSERT_OK(replica.CommitStream({}, stream, cluster_.now(), &lsn));
  EXPECT_OK(Await(0, Put(0, "later"), Level::kAll));
  EXPECT_EQ(cluster_.Get(2, "b"), "2");
}

TEST_F(MarksTest, ARestartKeepsTheVoteAndTheTokensAndAddsNoHead) {
  cluster_.Kill(2);
  for (int life = 0; life < 5; ++life) {
    const base::Version version = Put(0, "k");
    ASSERT_OK(cluster_.at(0).engine().Flush(storage::Engine::FlushMode::kSync));
    Restart(0);
    EXPECT_TRUE(Covers(0, version));
    Rest();
    EXPECT_TRUE(cluster_.at(1).Admits({version}, Level::kQuorum));
  }
  EXPECT_EQ(LedgerOf(1).heads().size(), 1);
}

TEST_F(MarksTest, AnOldCopyIsNoticedAlsoByAPeerThatRestarted) {
  std::unique_ptr<storage::MemoryFileSystem> copy = cluster_.disk(1).Clone();
  Put(0, "k");
  Rest();
  cluster_.Kill(0);
  Restart(2);
  Restart(1, std::move(copy));
  Rest();
  EXPECT_THAT(cluster_.at(1).VoteProblem(), HasSubstr("old copy"));
  EXPECT_THAT(cluster_.at(2).CheckLevel(Level::kQuorum),
              HasReason(gossip::kReasonLevelUnreachable));
  cluster_.Start(0);
  Rest();
  for (size_t index = 0; index < 3; ++index) EXPECT_OK(cluster_.at(index).CheckLevel(Level::kAll));
}

TEST_F(BeforeEpochsTest, ACopyOfAnotherMemberRefusesLevels) {
  Restart(1, cluster_.disk(0).Clone());
  Rest();
  for (size_t index = 0; index < 3; ++index) {
    EXPECT_THAT(cluster_.at(index).CheckLevel(Level::kQuorum),
                HasReason(gossip::kReasonMembersDiffer));
  }
}

TEST_F(MarksTest, WritesFromBeforeThereWereMarksAreCoveredAfterARound) {
  const base::Version version = Put(0, "k");
  Rest();
  for (size_t index = 0; index < 3; ++index) {
    ASSERT_OK(cluster_.disk(index).Remove("data/marks"));
    Restart(index);
  }
  EXPECT_FALSE(Covers(1, version));
  Rest();
  EXPECT_TRUE(cluster_.at(1).Admits({version}, Level::kAll));
  EXPECT_EQ(cluster_.at(1).repair_stats().received_record_count, 0);
}

TEST_F(BeforeEpochsTest, ANodeThatIsAloneTakesItsOwnTokensAndRaisesNoMark) {
  const base::Version missed = Put(0, "missed");
  const base::Version held = Put(0, "held");
  ASSERT_OK_AND_ASSIGN(const storage::Record record,
                       cluster_.at(0).engine().GetRecord(base::KeyIdOf("held"), nullptr));
  ASSERT_OK(cluster_.at(1).store().Apply({record}, storage::Atomicity::kEach, cluster_.now()));
  cluster_.Isolate(1, true);
  cluster_.at(1).SetPeers({}, cluster_.now());
  Rest();
  EXPECT_TRUE(cluster_.at(1).Admits({held}, Level::kOne));
  Restart(1);
  EXPECT_FALSE(cluster_.at(1).Admits({missed}, Level::kOne));
}

TEST_F(MarksTest, ADifferenceWhereThereCanBeNoneIsAFault) {
  SwallowPush("lost");
  Rest();
  EXPECT_TRUE(cluster_.Converged());
  const gossip::Faults::Report faults = cluster_.at(2).store().faults().report();
  ASSERT_EQ(faults.count, 1);
  EXPECT_EQ(faults.latest[0].key, "lost");
}

TEST_F(MarksTest, ATombstoneInQuarantineIsHealed) {
  cluster_.Delete(0, "to be damaged");
  Rest();
  storage::MemoryFileSystem& disk = cluster_.disk(1);
  const std::vector<std::string> names = disk.ListDirectory("data").value();
  for (const std::string& name : names) {
    const size_t offset = disk.Contents("data/" + name).find("to be damaged");
    if (offset != std::string::npos) disk.FlipBit("data/" + name, offset, 0);
  }
  ASSERT_THAT(cluster_.at(1).engine().GetRecord(base::KeyIdOf("to be damaged"), nullptr),
              StatusIs(absl::StatusCode::kDataLoss));
  cluster_.Run(absl::Seconds(10));
  EXPECT_OK(cluster_.at(1).store().CheckUndamaged());
}

TEST_F(MarksTest, UnderConstantWritesTheTreesAreComparedNowAndThen) {
  cluster_.interceptor = [this](size_t, size_t to, const PeerRequest& request) {
    if (std::holds_alternative<ExchangeRootsRequest>(request)) Put(to, absl::StrCat("busy", to));
    return absl::nullopt;
  };
  SwallowPush("lost");
  cluster_.Run(absl::Seconds(gossip::Audit::kIntervals / 2));
  EXPECT_EQ(CountCalls<merkle::ReconcileRequest>(), 0);
  EXPECT_GT(cluster_.Seen(0, 1).last_agreed_at, cluster_.now() - absl::Seconds(3));
  cluster_.Run(absl::Seconds(gossip::Audit::kIntervals));
  EXPECT_EQ(cluster_.Get(2, "lost"), "v");
  for (size_t index = 0; index < 3; ++index) {
    EXPECT_EQ(cluster_.at(index).store().faults().report().count, index == 2 ? 1 : 0);
  }
}

TEST_F(MarksTest, AWriteThatIsVisibleAndNotQueuedYetBlocksTheMark) {
  // The writer of "slow" stops between the engine and the queue: at the feed, which another holds.
  Replica& replica = cluster_.at(0);
  Feed& feed = replica.store().feed();
  const Feed::Id watch = feed.Subscribe({}, [] {});
  std::thread writer;
  feed.Publish({.key = "holder"}, [&] {
    writer = std::thread([&] { Put(0, "slow"); });
    while (!cluster_.Get(0, "slow").has_value()) std::this_thread::yield();
    const base::Version version = replica.Get("slow", cluster_.now())->version;
    // A later write comes back first.
    const base::Hlc floor = replica.engine().last_hlc();
    replica.store().order().Begin(floor);
    replica.store().order().End(floor, {.after = floor, .through = floor + 1},
                                [](const PushBatch&) { ADD_FAILURE() << "released out of turn"; });
    EXPECT_FALSE(replica.heartbeat().heads.Covers(version));
    EXPECT_FALSE(replica.heartbeat().ahead.empty());
    return false;
  });
  writer.join();
  feed.Unsubscribe(watch);
  EXPECT_OK(Await(0, replica.Get("slow", cluster_.now())->version, Level::kAll));
  EXPECT_EQ(cluster_.Get(2, "slow"), "v");
}

TEST_F(MarksTest, AClientIsToldOfNoWriteThatMayComeToNothing) {
  Put(0, "k");
  Replica& replica = cluster_.at(0);
  const base::Hlc floor = replica.engine().last_hlc();
  replica.store().order().Begin(floor);
  storage::Lsn lsn = 0;
  EXPECT_TRUE(replica.Describe(&lsn).heartbeat.ahead.empty());
  // As a condition that does not hold ends it.
  replica.store().order().End(floor, {}, [](const PushBatch&) { ADD_FAILURE() << "no write"; });
}

TEST_F(MarksTest, BesideWritingThreadsNoMarkIsAheadOfItsWrites) {
  constexpr size_t kThreads = 4;
  std::atomic<size_t> running = kThreads;
  std::vector<std::vector<base::Version>> written(kThreads);
  std::vector<std::thread> writers;
  for (size_t thread = 0; thread < kThreads; ++thread) {
    writers.emplace_back([&, thread] {
      for (int index = 0; index < 1500; ++index)
        written[thread].push_back(Put(0, absl::StrCat(thread, "/", index)));
      --running;
    });
  }
  // Before each call: the mark of node 1, and how many writes it had up to there.
  std::map<base::Hlc, size_t> seen;
  cluster_.interceptor = [&](size_t, size_t, const PeerRequest&) {
    const base::Hlc mark = LedgerOf(1).Of(cluster_.at(0).engine().actor());
    if (!seen.emplace(mark, 0).second) return absl::nullopt;
    cluster_.at(1).store().VisitEntries(base::RangeOf({}), 1024, [&](const storage::Entry& entry) {
      seen[mark] += entry.version.hlc <= mark ? 1 : 0;
      return true;
    });
    return absl::nullopt;
  };
  while (running > 0) cluster_.Step();
  for (std::thread& writer : writers) writer.join();
  Rest();
  EXPECT_EQ(seen.rbegin()->second, kThreads * 1500);
  for (const auto& sample : seen) {
    size_t count = 0;
    for (const auto& versions : written) {
      count += std::count_if(versions.begin(), versions.end(),
                             [&](const auto& version) { return version.hlc <= sample.first; });
    }
    ASSERT_EQ(sample.second, count);
  }
}

class SmallMessagesTest : public MarksFixture {
 protected:
  SmallMessagesTest() : MarksFixture(Options()) {}

  static ReplicaOptions Options() {
    ReplicaOptions options = ReplicaCluster::DefaultOptions();
    options.message_bytes_max = 4096;
    options.push_queue_bytes_max = 16 << 10;
    return options;
  }
};

TEST_F(SmallMessagesTest, ABatchAboveAMessageReachesItsLevelInParts) {
  const std::string value(3000, 'v');
  Put(0, "before");
  cluster_.Write(0, {{.key = "a", .value = value}, {.key = "b", .value = value}});
  EXPECT_OK(Await(0, Put(0, "after"), Level::kAll));
  EXPECT_TRUE(cluster_.Converged());
}

TEST_F(SmallMessagesTest, WhatTheQueueGaveUpComesAtOnceByCatchUp) {
  base::Version last;
  for (int index = 0; index < 1000; ++index) last = Put(0, absl::StrCat("key", index));
  ASSERT_GT(cluster_.at(0).push_stats().dropped_record_count, 0);
  cluster_.Step();
  EXPECT_TRUE(Covers(1, last));
  EXPECT_TRUE(cluster_.Converged());
}

TEST(LoneMarksTest, AreSavedAboutOnceAMinute) {
  ReplicaCluster cluster(1);
  cluster.Run(absl::Seconds(5));
  std::set<std::string> files;
  for (int second = 0; second < 150; ++second) {
    cluster.Put(0, "reading", "1");
    ASSERT_OK(cluster.at(0).engine().Flush(storage::Engine::FlushMode::kSync));
    cluster.Run(absl::Seconds(1));
    files.insert(cluster.disk(0).Contents("data/marks"));
  }
  EXPECT_EQ(files.size(), 3);
}

}  // namespace
}  // namespace slipstream::node
