// The protocol goes on while the workers that hash and repair wait for the disk.

#include <algorithm>
#include <cstddef>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/digest.h"
#include "base/testing/status_matchers.h"
#include "gtest/gtest.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_messages.h"
#include "node/store/root_keeper.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::node {
namespace {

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
