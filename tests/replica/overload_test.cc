// A writer whose peers take its pushes more slowly than it makes them.
#include <algorithm>
#include <cstddef>
#include <deque>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "base/testing/status_matchers.h"
#include "gossip/backpressure.h"
#include "gtest/gtest.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica.h"
#include "node/service/consistency.h"
#include "node/service/key_calls.h"
#include "node/store/root_keeper.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::node {
namespace {

// A push holds one such value, and a queue 20.
constexpr size_t kValueBytes = 3000;

ReplicaOptions SmallQueues() {
  ReplicaOptions options = ReplicaCluster::DefaultOptions();
  options.message_bytes_max = 4096;
  options.push_queue_bytes_max = 64 << 10;
  return options;
}

class PatientClient final : public Client {
 public:
  const Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return absl::InfiniteFuture(); }
  bool is_gone() const override { return false; }
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

 private:
  Grants grants_;
};

class OverloadTest : public testing::Test {
 protected:
  OverloadTest() { cluster_.Run(absl::Seconds(3)); }

  // The first pushes of these writes are held up, so the rest stay in the queues.
  void WriteAhead(size_t count) {
    for (size_t index = 0; index < count; ++index) {
      cluster_.Put(0, std::to_string(index), std::string(kValueBytes, 'v'));
    }
    Outbox outbox;
    writer().Tick(cluster_.now(), outbox);
    Hold(std::move(outbox));
  }

  // Lets those arrive that are held up now, and holds up the next.
  void Deliver() {
    for (const PeerCall& call : std::exchange(held_, {})) {
      Outbox outbox;
      const size_t to = ReplicaCluster::IndexOf(call.endpoint);
      writer().OnReply(call.call_id, cluster_.Answer(0, to, call.request, call.scope), {},
                       cluster_.now(), outbox);
      Hold(std::move(outbox));
    }
  }

  void Hold(Outbox outbox) {
    RunTasks(writer(), cluster_.now(), outbox);
    for (PeerCall& call : outbox.calls) held_.push_back(std::move(call));
    for (auto& answer : outbox.answers) answer();
  }

  void BeginPut() {
    ServeWrite(consistency_, {.key = "k", .value = "v"},
               [this](auto versions) { outcome_ = versions.status(); });
    cluster_.Step();
  }

  Replica& writer() { return cluster_.at(0); }

  ReplicaCluster cluster_{3, SmallQueues()};
  std::deque<PeerCall> held_;
  PatientClient client_;
  Consistency consistency_{&cluster_.service(0), &client_};
  absl::optional<absl::Status> outcome_;
};

TEST_F(OverloadTest, AWriteIsAnsweredAtOnceWhileTheQueuesAreShort) {
  WriteAhead(8);
  BeginPut();
  EXPECT_EQ(outcome_, absl::OkStatus());
}

TEST_F(OverloadTest, AWriteIsAnsweredWhenThePeersHaveTakenEnough) {
  WriteAhead(14);
  BeginPut();
  EXPECT_EQ(outcome_, absl::nullopt);
  Deliver();
  EXPECT_EQ(outcome_, absl::OkStatus());
}

TEST_F(OverloadTest, AWriteDoesNotWaitLongForPeersThatTakeNothing) {
  WriteAhead(14);
  BeginPut();
  cluster_.Run(gossip::Backpressure::kPatiencePerTurn / 2);
  EXPECT_EQ(outcome_, absl::nullopt);
  cluster_.Run(gossip::Backpressure::kPatiencePerTurn);
  EXPECT_EQ(outcome_, absl::OkStatus());
  EXPECT_FALSE(writer().outruns_peers());
}

TEST_F(OverloadTest, PeersThatTakePushesLateSlowTheWriterButHoldNoAnswerForLong) {
  WriteAhead(20);
  cluster_.Run(2 * gossip::Backpressure::kPatiencePerTurn);
  ASSERT_FALSE(writer().outruns_peers());
  Deliver();
  BeginPut();
  cluster_.Run(gossip::Backpressure::kHoldMax / 2);
  EXPECT_EQ(outcome_, absl::nullopt);
  cluster_.Run(gossip::Backpressure::kHoldMax);
  EXPECT_EQ(outcome_, absl::OkStatus());
  EXPECT_TRUE(writer().outruns_peers());
}

TEST_F(OverloadTest, NobodyWaitsForPeersWhosePushesFail) {
  WriteAhead(20);
  ASSERT_TRUE(writer().outruns_peers());
  for (const PeerCall& call : held_) {
    Outbox outbox;
    writer().OnReply(call.call_id, absl::DeadlineExceededError("late"), {}, cluster_.now(), outbox);
  }
  EXPECT_FALSE(writer().outruns_peers());
}

TEST_F(OverloadTest, NoCatchUpFetchesWhatPushesKeepBringing) {
  WriteAhead(20);
  while (!held_.empty()) {
    Deliver();
    cluster_.Run(absl::Milliseconds(500));
  }
  EXPECT_TRUE(cluster_.Converged());
  EXPECT_EQ(cluster_.at(1).repair_stats().received_record_count, 0);
}

TEST_F(OverloadTest, ACatchUpFetchesWhatPushesHaveStoppedBringing) {
  WriteAhead(20);
  Deliver();
  cluster_.Run(absl::Seconds(4));
  EXPECT_TRUE(cluster_.Converged());
}

// The protocol goes on while the workers that hash and repair wait for the disk.
class WorkersTest : public testing::Test {
 protected:
  WorkersTest() { Gossip(); }

  void Gossip() { cluster_.Run(absl::Seconds(4)); }
  void PutMany(size_t count) {
    for (size_t index = 0; index < count; ++index) cluster_.Put(0, absl::StrCat(index), "v");
  }
  size_t CountDescents() const {
    return std::count_if(cluster_.deliveries.begin(), cluster_.deliveries.end(),
                         [](auto each) { return each.kind == KindOf<merkle::ReconcileRequest>(); });
  }

  ReplicaCluster cluster_{3};
};

TEST_F(WorkersTest, GossipTellsThePublishedRootAndItsLagCausesNoAudit) {
  const base::Digest before = cluster_.Root(1);
  cluster_.HoldWorkers(1, true);
  cluster_.Put(0, "k", "v");
  Gossip();
  EXPECT_EQ(cluster_.Seen(0, 1).summary->root, before);
  EXPECT_EQ(CountDescents(), 0);

  cluster_.HoldWorkers(1, false);
  Gossip();
  EXPECT_EQ(cluster_.Seen(0, 1).summary->root, cluster_.Root(0));
  EXPECT_EQ(CountDescents(), 0);
}

TEST_F(WorkersTest, ARootThatLagsFarIsNotTold) {
  cluster_.HoldWorkers(1, true);
  PutMany(RootKeeper::kLagMax + 1);
  Gossip();
  EXPECT_TRUE(cluster_.Seen(0, 1).reachable);
  EXPECT_TRUE(cluster_.Seen(0, 1).summary->settling);
}

TEST_F(WorkersTest, AClientNeverGetsAnOutdatedRoot) {
  cluster_.HoldWorkers(1, true);
  cluster_.Put(0, "k", "v");
  Gossip();
  ASSERT_OK_AND_ASSIGN(const PeerResponse answer, cluster_.Answer(0, 1, ExchangeRootsRequest()));
  EXPECT_EQ(std::get<ExchangeRootsResponse>(answer).responder.root, cluster_.Root(0));
}

TEST_F(WorkersTest, NothingIsHashedForACallerThatHasNoRootItself) {
  cluster_.HoldWorkers(1, true);
  cluster_.Put(0, "k", "v");
  Gossip();
  const uint64_t entry_count = cluster_.at(1).store().roots().work().entry_count;
  ASSERT_OK_AND_ASSIGN(const PeerResponse answer,
                       cluster_.Answer(0, 1, ExchangeRootsRequest{.sender = {.settling = true}}));
  EXPECT_TRUE(std::get<ExchangeRootsResponse>(answer).responder.settling);
  EXPECT_EQ(cluster_.at(1).store().roots().work().entry_count, entry_count);
}

TEST_F(WorkersTest, PushesLeaveWhileARepairWaits) {
  cluster_.Isolate(1, true);
  cluster_.Put(0, "missed", "v");
  Gossip();
  cluster_.HoldWorkers(1, true);
  cluster_.Isolate(1, false);
  Gossip();
  ASSERT_TRUE(cluster_.at(1).heartbeat().is_catching_up);
  cluster_.Put(1, "pushed", "v");
  cluster_.Step();
  EXPECT_EQ(cluster_.Get(0, "pushed"), "v");
  EXPECT_EQ(cluster_.Get(1, "missed"), absl::nullopt);

  cluster_.HoldWorkers(1, false);
  cluster_.Step();
  EXPECT_EQ(cluster_.Get(1, "missed"), "v");
}

TEST_F(WorkersTest, OnePassOfScrubbingVerifiesTheWholeTree) {
  Replica& replica = cluster_.at(0);
  const std::string empty_shard = replica.tree().Save(255);
  PutMany(5000);
  const base::Digest right = cluster_.Root(0);
  ASSERT_OK(replica.tree().Load(255, empty_shard));
  ASSERT_NE(cluster_.Root(0), right);
  for (bool has_ended = false; !has_ended;) {
    ASSERT_OK_AND_ASSIGN(const ScrubStep step, replica.Scrub());
    has_ended = step.store.ended_pass;
  }
  EXPECT_EQ(replica.tree_difference_count(), 1);
  EXPECT_EQ(cluster_.Root(0), right);
}

}  // namespace
}  // namespace slipstream::node
