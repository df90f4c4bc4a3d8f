// What clients without options get from a node that lacks writes: gossip/marks/debt.h.

#include "gossip/marks/debt.h"

#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_messages.h"
#include "node/service/caught_up.h"
#include "node/service/consistency.h"
#include "node/service/group_run.h"
#include "node/service/key_calls.h"
#include "node/service/ranges/range_delete.h"
#include "node/service/ranges/range_reads.h"
#include "node/service/ranges/watch_run.h"
#include "node/service/transaction_run.h"
#include "node/testing/replica_cluster.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {
namespace {

using gossip::DebtKind;

// The clients call the node 2. The functions that call return the answer, or an error's reason.
class DebtTest : public testing::Test, public Client {
 protected:
  using Intercepted = absl::optional<absl::StatusOr<PeerResponse>>;

  DebtTest() {
    cluster_.interceptor = [this](size_t from, size_t to, const PeerRequest& request) {
      return Intercept(from, to, request);
    };
    Pass(5);
    cluster_.Put(0, "k", "1");
    Pass(2);
  }

  const Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return absl::InfiniteFuture(); }
  bool is_gone() const override { return false; }
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

  Intercepted Intercept(size_t from, size_t to, const PeerRequest& request) {
    const bool spreads = std::holds_alternative<ListChangesRequest>(request) ||
                         std::holds_alternative<merkle::ReconcileRequest>(request) ||
                         std::holds_alternative<PushRecordsRequest>(request);
    if (spreads && (backlogs_.contains(from) || backlogs_.contains(to)))
      return absl::DeadlineExceededError("the backlog takes its time");
    if (from == 2 && is_congested_) return absl::DeadlineExceededError("the answer is late");
    if (admits_nobody_ && std::holds_alternative<ChooseEpochRequest>(request))
      return absl::DeadlineExceededError("the next epoch takes its time");
    if (!std::holds_alternative<ReadVersionsRequest>(request)) return absl::nullopt;
    ++asked_count_;
    return silent_.contains(to) ? Intercepted(absl::DeadlineExceededError("late")) : Intercepted();
  }

  void Pass(double seconds) { cluster_.Run(absl::Seconds(seconds)); }
  DebtKind Kind(size_t index = 2) { return cluster_.at(index).DebtAt(cluster_.NowOf(index)); }
  void Pay() {
    backlogs_.clear();
    Pass(12);
  }

  // The node 2 is down while "k" becomes "500", and then starts with a backlog.
  void MissByReboot() {
    cluster_.Kill(2);
    cluster_.Put(0, "k", "500");
    Pass(3);
    backlogs_ = {2};
    cluster_.Start(2);
  }

  // Runs `serve` with a call's consistency, and lets time pass until that has set its answer.
  using Answer = absl::optional<absl::StatusOr<std::string>>;
  template <typename Serve>
  std::string Call(Serve serve) {
    Consistency call(&cluster_.service(node_), this);
    call.set_allows_behind(allows_behind_);
    EXPECT_OK(call.SetToken(token_));
    Answer answer;
    serve(call, answer);
    while (!answer.has_value()) cluster_.Run(absl::Milliseconds(5));
    answer_token_ = call.TokenText();
    return answer->ok() ? **answer : base::ReasonOf(answer->status());
  }

  std::string Get(absl::string_view key = "k") {
    return Call([key](Consistency& call, Answer& answer) {
      ServeGet(call, key, [&answer](absl::StatusOr<storage::ReadResult> read) {
        read.ok() ? answer.emplace(read->found ? read->value : "-") : answer.emplace(read.status());
      });
    });
  }

  std::string Increment(const std::string& key = "k") {
    return Call([&key](Consistency& call, Answer& answer) {
      ServeCommand(call, {.kind = Command::Kind::kIncrement, .key = key, .by = 1},
                   [&answer](absl::StatusOr<CommandResult> sum) {
                     sum.ok() ? answer.emplace(sum->value) : answer.emplace(sum.status());
                   });
    });
  }

  // "?" follows a count that is called incomplete.
  std::string Count() {
    return Call([](Consistency& call, Answer& answer) {
      WhenCaughtUp(call, [&](const absl::Status& met) {
        CountRun run = CountRun::Open(&call, {}).value();
        const absl::Status status = met.ok() ? run.Next(1000).status() : met;
        if (!status.ok()) return static_cast<void>(answer.emplace(status));
        call.WhenAllReadReached(0, [](const absl::Status& reached) { EXPECT_OK(reached); });
        answer.emplace(absl::StrCat(run.count(), run.shortfall() == Shortfall::kNone ? "" : "?"));
      });
    });
  }

  std::string DeletePrefix(absl::string_view prefix, gossip::Level level = gossip::Level::kOne) {
    absl::optional<RangeDelete> deletion;
    return Call([&](Consistency& call, Answer& answer) {
      call.SetLevel(level, Consistency::Use::kWrite);
      deletion.emplace(RangeDelete::Open(&call, {.prefix = prefix}).value());
      deletion->WhenReady([&](const absl::Status& ready) {
        const absl::Status status = ready.ok() ? deletion->Next(1000).status() : ready;
        if (!status.ok()) return static_cast<void>(answer.emplace(status));
        call.WhenAllReadReached(0, [&answer](const absl::Status& reached) {
          reached.ok() ? answer.emplace("deleted") : answer.emplace(reached);
        });
      });
    });
  }

  // The node 0 writes "k" with a fast clock before it meets the others.
  void LeaveVersionFromTheFuture() {
    cluster_.Kill(2);
    cluster_.Kill(0);
    cluster_.SetClock(0, absl::Hours(2));
    cluster_.Isolate(0, true);
    cluster_.Start(0);
    Pass(2);
    cluster_.Put(0, "k", "early");
    cluster_.Isolate(0, false);
    cluster_.Start(2);
    Pass(20);
  }

  // The `holders` get a write of the node 0 beyond their marks, and that node stays away.
  void LeaveOrphan(const std::vector<size_t>& holders) {
    const storage::Record orphan{
        .key = "orphan",
        .value = "v",
        .version = {cluster_.at(0).engine().last_hlc() + 1, cluster_.at(0).engine().actor()},
        .sequence = 9};
    cluster_.Kill(0);
    for (const size_t index : holders) {
      ASSERT_OK(
          cluster_.at(index).store().Apply({orphan}, storage::Atomicity::kEach, cluster_.now()));
    }
  }

  ReplicaCluster cluster_{3};
  std::set<size_t> backlogs_;  // No push or repair moves records to or from these nodes.
  std::set<size_t> silent_;    // They answer no read-through.
  bool admits_nobody_ = false;
  bool is_congested_ = false;  // The node 2 is called, but gets no answers.
  size_t asked_count_ = 0;
  size_t node_ = 2;
  bool allows_behind_ = false;
  std::string token_;
  std::string answer_token_;
  const Grants grants_;
};

TEST_F(DebtTest, ARebootedNodeReadsThroughFromItsFirstCallOn) {
  MissByReboot();
  EXPECT_EQ(Increment(), "501");
  EXPECT_EQ(Kind(), DebtKind::kHard);
  Pay();
  EXPECT_EQ(Kind(), DebtKind::kNone);
  asked_count_ = 0;
  EXPECT_EQ(Get(), "501");
  EXPECT_EQ(asked_count_, 0);
}

TEST_F(DebtTest, NoTimerEndsADebtAndNoReadFallsBackOnTheOwnCopy) {
  MissByReboot();
  silent_ = {0, 1};
  Pass(600);
  EXPECT_EQ(Get(), "NODE_STALE");
  EXPECT_EQ(Count(), "NODE_STALE");
}

TEST_F(DebtTest, AClientMayAcceptTheOwnCopy) {
  MissByReboot();
  Pass(1);
  allows_behind_ = true;
  EXPECT_EQ(Get(), "1");
  EXPECT_EQ(Count(), "1?");
  EXPECT_EQ(DeletePrefix("other"), "deleted");
  EXPECT_EQ(asked_count_, 0);
}

TEST_F(DebtTest, ACountWaitsForADebtThatIsPaidSoon) {
  cluster_.Kill(2);
  cluster_.Put(0, "new", "v");
  Pass(3);
  cluster_.Start(2);
  EXPECT_EQ(Count(), "2");
}

TEST_F(DebtTest, ARangeDeleteDeletesWhatItHasAndItsOutcomeIsUnknown) {
  MissByReboot();
  EXPECT_EQ(DeletePrefix("k"), "OUTCOME_UNKNOWN");
  EXPECT_EQ(cluster_.Get(2, "k"), absl::nullopt);
}

TEST_F(DebtTest, AWatchIsNotCurrentUntilTheDebtIsPaid) {
  MissByReboot();
  Pass(1);
  WatchRun watch(&cluster_.at(2), {.options = {.gives_present = true}}, [] {});
  for (int turn = 0; turn < 5; ++turn) {
    const WatchPage page = watch.Next(cluster_.service(2).Read()).value();
    EXPECT_FALSE(page.is_current);
    EXPECT_EQ(page.shortfall, Shortfall::kCatchingUp);
  }
  Pay();
  const WatchPage page = watch.Next(cluster_.service(2).Read()).value();
  EXPECT_TRUE(page.is_current && page.has_news);
  EXPECT_EQ(page.records.at(0)->value, "500");
}

TEST_F(DebtTest, APipelinesPutsGoOnWhereItsGetsFail) {
  MissByReboot();
  Pass(1);
  silent_ = {0, 1};
  Consistency call(&cluster_.service(2), this);
  GroupRun run(&call, {{.kind = Operation::Kind::kGet, .key = "k"}, {.key = "b", .value = "v"}});
  ASSERT_FALSE(run.RunAtOnce());
  run.RunRest([](const absl::Status& status) { EXPECT_OK(status); });
  Pass(3);
  const std::vector<OperationResult> results = run.TakeResults();
  EXPECT_EQ(base::ReasonOf(results.at(0).status), "NODE_STALE");
  EXPECT_OK(results.at(1).status);
}

TEST_F(DebtTest, ATransactionReadsNoValueThatTheMembersHaveReplaced) {
  MissByReboot();
  Pass(1);
  const auto get = [](Consistency& call, Answer& answer) {
    TransactionRun run(&call);
    run.Take({.kind = TransactionRun::Step::Kind::kBegin}, [](const auto&) {});
    run.Take({.operation = {.kind = Operation::Kind::kGet, .key = "k"}}, [&](const auto& step) {
      step.status.ok() ? answer.emplace(step.read.value) : answer.emplace(step.status);
    });
  };
  EXPECT_EQ(Call(get), "TRANSACTION_CONFLICT");
  EXPECT_EQ(Call(get), "500");
}

TEST_F(DebtTest, ASiteWhoseLinkReturnsReadsThroughAtOnce) {
  cluster_.Isolate(2, true);
  Pass(5);
  cluster_.Delete(0, "k");
  EXPECT_EQ(Get(), "1") << "a node that reaches nobody serves";
  EXPECT_EQ(Count(), "1");
  backlogs_ = {2};
  cluster_.Isolate(2, false);
  while (!cluster_.Seen(2, 0).reachable) Pass(0.01);
  EXPECT_EQ(Kind(), DebtKind::kHard);
  EXPECT_EQ(Get(), "-");
}

TEST_F(DebtTest, ANodeThatHasStoodStillAsksBeforeItAnswers) {
  backlogs_ = {2};
  cluster_.Put(0, "k", "500");
  cluster_.SetClock(2, absl::Seconds(10));
  EXPECT_EQ(Get(), "500");
}

TEST_F(DebtTest, AWriteIsOwedThreeIntervalsAfterAVoterHasToldOfIt) {
  backlogs_ = {2};
  cluster_.Put(0, "k", "500");
  Pass(2.9);
  EXPECT_EQ(Get(), "1");
  EXPECT_EQ(asked_count_, 0);
  Pass(2);
  EXPECT_EQ(Kind(), DebtKind::kHard);
  EXPECT_EQ(Get(), "500");
}

TEST_F(DebtTest, AfterAPowerCutEachMemberIsAskedForWhatOnlyItHas) {
  backlogs_ = {0, 1, 2};
  cluster_.Put(0, "a", "of 0");
  cluster_.Put(1, "b", "of 1");
  Pass(0.1);
  for (size_t index = 0; index < 3; ++index) cluster_.Kill(index);
  for (size_t index = 0; index < 3; ++index) cluster_.Start(index);
  EXPECT_EQ(Get("b"), "of 1");
  silent_ = {1};
  EXPECT_EQ(Get("a"), "NODE_STALE");
  silent_.clear();
  Pay();
  for (size_t index = 0; index < 3; ++index) EXPECT_EQ(Kind(index), DebtKind::kNone);
}

TEST_F(DebtTest, NodesThatAreAllRecoveringOweEachOther) {
  backlogs_ = {0, 1, 2};
  cluster_.Put(0, "k", "500");
  cluster_.Put(1, "b", "of 1");
  Pass(0.1);
  for (size_t index = 0; index < 3; ++index) {
    cluster_.Kill(index);
    ASSERT_OK(cluster_.disk(index).Remove("data/marks"));
  }
  admits_nobody_ = true;
  for (size_t index = 0; index < 3; ++index) cluster_.Start(index);
  Pass(4);
  EXPECT_EQ(Count(), "NODE_STALE");
  EXPECT_EQ(Get(), "500");
  Pay();
  ASSERT_TRUE(cluster_.at(0).view()->heartbeat.progress.is_recovering);
  EXPECT_EQ(Count(), "2");
}

TEST_F(DebtTest, AMemberThatHasAllStandsInForASilentOne) {
  MissByReboot();
  silent_ = {0};
  EXPECT_EQ(Get(), "500");
}

TEST_F(DebtTest, ADebtLapsesWithItsMember) {
  cluster_.Kill(2);
  backlogs_ = {0};
  cluster_.Put(0, "k", "500");
  cluster_.Start(2);
  Pass(1);
  ASSERT_EQ(Kind(), DebtKind::kHard);
  cluster_.Kill(0);
  Pass(2);
  EXPECT_EQ(Count(), "1");
}

TEST_F(DebtTest, ADebtOutlastsLateAnswersWhileItsMembersCall) {
  MissByReboot();
  Pass(1);
  is_congested_ = true;
  for (int round = 0; round < 10; ++round) {
    Pass(1);
    ASSERT_EQ(Get(), "NODE_STALE") << round;
    ASSERT_EQ(Count(), "NODE_STALE") << round;
  }
  cluster_.Isolate(2, true);
  Pass(7);
  EXPECT_EQ(Get(), "1");
}

TEST_F(DebtTest, ALoneNodeServesOnWhenItIsGivenPeers) {
  for (size_t index = 0; index < 3; ++index) cluster_.Kill(index);
  cluster_.PutBack(2, std::make_unique<storage::MemoryFileSystem>());
  cluster_.StartWith(2, [](ReplicaOptions& options) { options.peers.clear(); });
  Pass(1);
  cluster_.Put(2, "k", "7");
  ASSERT_OK(cluster_.at(2).Close());
  cluster_.Kill(2);
  cluster_.Start(2);
  Pass(3);
  EXPECT_EQ(Get("unknown"), "-");
  EXPECT_EQ(Count(), "1");
  EXPECT_EQ(Increment(), "8");
}

TEST_F(DebtTest, AReturningMachineIsAskedButHoldsTheMajorityUpOnlyWhileItAnswers) {
  cluster_.Isolate(0, true);
  Pass(3);
  cluster_.Put(0, "a", "offline");
  cluster_.Put(0, "b", "offline");
  backlogs_ = {0};
  cluster_.Isolate(0, false);
  Pass(6);
  EXPECT_EQ(Kind(), DebtKind::kSoft);
  EXPECT_EQ(Count(), "1");
  EXPECT_EQ(Get("a"), "offline");
  silent_ = {0};
  EXPECT_EQ(Get("b"), "-");

  cluster_.at(2).NoteSoftWaitInVain();
  Pass(0.01);
  asked_count_ = 0;
  EXPECT_EQ(Get("b"), "-");
  EXPECT_EQ(asked_count_, 0);
  silent_.clear();
  cluster_.Run(gossip::Debt::kSoftPause);
  EXPECT_EQ(Get("b"), "offline");
}

TEST_F(DebtTest, OneFastClockDoesNotStopTheOthers) {
  LeaveVersionFromTheFuture();
  EXPECT_EQ(Kind(), DebtKind::kNone);
  EXPECT_EQ(Count(), "1");
}

TEST_F(DebtTest, WhatASlowClockHasHeldBackIsOwedWhenThatIsSetRight) {
  cluster_.Kill(2);
  cluster_.SetClock(2, -absl::Hours(2));
  cluster_.Start(2);
  Pass(5);
  cluster_.Put(0, "a", "1");
  Pass(20);
  ASSERT_EQ(Kind(), DebtKind::kHeldBack);
  backlogs_ = {2};
  cluster_.SetClock(2, absl::ZeroDuration());
  Pass(3);
  EXPECT_EQ(Count(), "NODE_STALE");
  Pay();
  EXPECT_EQ(Count(), "2");
}

TEST_F(DebtTest, AQuorumWriteThatAFastClockHasShadowedIsNotAcknowledged) {
  LeaveVersionFromTheFuture();
  Replica& writer = cluster_.at(2);
  const base::Version written = cluster_.Put(2, "k", "later").versions[0];
  absl::optional<absl::Status> outcome;
  writer.Await({.token = {written},
                .level = gossip::Level::kQuorum,
                .timeout = absl::Seconds(5),
                .first_written = written.hlc,
                .done = [&](const absl::Status& status, auto) { outcome = status; }});
  Outbox sent;
  writer.Tick(cluster_.now(), sent);
  for (const size_t to : {1, 0}) {
    for (const PeerCall& call : sent.calls) {
      if (ReplicaCluster::IndexOf(call.endpoint) != to) continue;
      Outbox ended;
      writer.OnReply(call.call_id, cluster_.Answer(2, to, call.request, call.scope), {},
                     cluster_.now(), ended);
      for (auto& each : ended.answers) each();
    }
  }
  EXPECT_EQ(base::ReasonOf(outcome.value()), "OUTCOME_UNKNOWN");
}

TEST_F(DebtTest, AFullNodeServesOnlyWhileNoVoterCanRelieveIt) {
  MissByReboot();
  cluster_.at(2).store().disk().Look(DiskWatch::Space::kNone);
  Pass(2);
  EXPECT_EQ(Count(), "NODE_STALE");
  for (const size_t index : {0, 1}) cluster_.at(index).store().disk().Look(DiskWatch::Space::kNone);
  Pass(2);
  EXPECT_EQ(Count(), "1");
  EXPECT_EQ(DeletePrefix("other"), "OUTCOME_UNKNOWN");
}

TEST_F(DebtTest, ANamedDebtCountsFromTheMomentThatItIsNamed) {
  backlogs_ = {2};
  const base::Version written = cluster_.Put(0, "k", "500").versions[0];
  cluster_.at(2).Owe({cluster_.at(0).store().node_id(), written.actor, {written}});
  EXPECT_EQ(Get(), "500");
  EXPECT_EQ(Kind(), DebtKind::kHard);
}

TEST_F(DebtTest, ANewDiskCallsNoKeyAbsentAlsoAfterItHasMetItsClusterAndRestarted) {
  cluster_.Kill(2);
  cluster_.PutBack(2, std::make_unique<storage::MemoryFileSystem>());
  backlogs_ = {2};
  cluster_.Start(2);
  Pass(3);
  ASSERT_EQ(Get(), "1");
  cluster_.Kill(2);
  cluster_.Isolate(2, true);
  cluster_.Start(2);
  Pass(5);
  EXPECT_EQ(Get(), "1");
  EXPECT_EQ(Get("unknown"), "NODE_STALE");
  EXPECT_EQ(Count(), "NODE_STALE");
  EXPECT_EQ(Increment(), "NODE_STALE");
  cluster_.Put(2, "own", "7");
  EXPECT_EQ(Increment("own"), "8");
  EXPECT_FALSE(cluster_.at(2).FitnessAt(cluster_.now()).Can(gossip::Duty::kTakePinnedClients));
  cluster_.Isolate(2, false);
  Pay();
  cluster_.Isolate(2, true);
  Pass(5);
  EXPECT_EQ(Get("unknown"), "-");
}

TEST_F(DebtTest, ANodeFetchesTheOrphansOfAVoter) {
  cluster_.Kill(2);
  LeaveOrphan({1});
  backlogs_ = {2};
  cluster_.Start(2);
  Pass(1);
  EXPECT_EQ(Count(), "NODE_STALE");
  Pay();
  EXPECT_EQ(Count(), "2");
}

TEST_F(DebtTest, ANodeTakesItsOwnTokensThatNameOrphans) {
  LeaveOrphan({1, 2});
  Pass(8);
  ASSERT_EQ(Count(), "2");
  token_ = answer_token_;
  EXPECT_EQ(Get("orphan"), "v");
  token_ = answer_token_;
  EXPECT_EQ(Get(), "1");
  node_ = 1;
  EXPECT_EQ(Get(), "TOKEN_AHEAD");
  cluster_.Start(0);
  Pass(15);
  EXPECT_EQ(Get(), "1");
}

TEST_F(DebtTest, ADeleteOfAnEmptyRangeDoesNotWaitForOrphans) {
  LeaveOrphan({1, 2});
  Pass(8);
  EXPECT_EQ(DeletePrefix("other", gossip::Level::kQuorum), "deleted");
}

}  // namespace
}  // namespace slipstream::node
