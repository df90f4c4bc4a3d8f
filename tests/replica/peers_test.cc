// Peers that are added, removed and reordered while a replica runs, with calls under way.

#include <cstddef>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/replica/replica.h"
#include "node/testing/replica_cluster.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using testing::ElementsAre;
using testing::Field;
using testing::IsEmpty;
using testing::Lt;
using testing::SizeIs;

// Three replicas. The test is the network of the first, which the others do not call. They tell no
// marks, so that each call is of an exchange, a repair or a push.
class ReplicaPeersTest : public testing::Test {
 protected:
  ReplicaPeersTest() {
    for (size_t index = 0; index < 3; ++index) cluster_.at(index).SetPeers({}, cluster_.now());
  }

  Replica& first() { return cluster_.at(0); }
  void SetPeers(const std::vector<std::string>& endpoints) { first().SetPeers(endpoints, now_); }

  std::vector<PeerCall> Tick() {
    Outbox outbox;
    HashInBackground(first());
    first().Tick(now_, outbox);
    RunTasks(first(), now_, outbox);
    return std::move(outbox.calls);
  }

  // Has `calls` answered, and returns those that follow from that.
  std::vector<PeerCall> Answer(const std::vector<PeerCall>& calls) {
    Outbox outbox;
    for (const PeerCall& call : calls) {
      storage::Lsn lsn = 0;
      Replica& peer = cluster_.at(ReplicaCluster::IndexOf(call.endpoint));
      HashInBackground(peer);
      PeerResponse response = WithoutMarks(peer.Answer(call.request, now_, &lsn).value());
      first().OnReply(call.call_id, std::move(response), {}, now_, outbox);
      RunTasks(first(), now_, outbox);
    }
    return std::move(outbox.calls);
  }

  // Exchanges roots until a repair begins, and returns its first call.
  std::vector<PeerCall> BeginAudit() {
    std::vector<PeerCall> calls = Answer(Tick());
    if (!calls.empty()) return calls;
    now_ += 2 * first().options().gossip_interval;
    return Answer(Tick());
  }

  ReplicaCluster cluster_{3};
  absl::Time now_ = cluster_.now();
};

TEST_F(ReplicaPeersTest, AnAddedPeerGetsWhatWasAndWhatComes) {
  cluster_.Put(0, "before", "1");
  SetPeers({"node1"});
  cluster_.Run(absl::Seconds(3));
  EXPECT_EQ(cluster_.Get(1, "before"), "1");
  cluster_.Put(0, "after", "2");
  cluster_.Step();
  EXPECT_EQ(cluster_.Get(1, "after"), "2");
  EXPECT_EQ(first().push_stats().pushed_record_count, 1u);
}

TEST_F(ReplicaPeersTest, AnExchangeBehindManyPushesGetsTheirTime) {
  const absl::Duration call_timeout = first().options().call_timeout;
  const auto next_exchange = [this] {
    now_ += absl::Minutes(1);  // So long that the writes are no load by themselves.
    return Tick();
  };
  SetPeers({"node1"});
  Answer(Tick());
  for (int number = 0; number < 1000; ++number) cluster_.Put(0, std::to_string(number), "v");
  const std::vector<PeerCall> pushes = Tick();
  const std::vector<PeerCall> behind = next_exchange();
  EXPECT_THAT(behind, ElementsAre(Field(&PeerCall::timeout, call_timeout)));
  for (std::vector<PeerCall> calls = pushes; !calls.empty();) calls = Answer(calls);
  Answer(behind);
  EXPECT_THAT(next_exchange(), ElementsAre(Field(&PeerCall::timeout, Lt(call_timeout))));
}

TEST_F(ReplicaPeersTest, AnExchangeThatLoadHasMadeLateIsMadeOnceMore) {
  const auto run_out = [this](const PeerCall& call) {
    now_ += call.timeout;
    Outbox outbox;
    first().OnReply(call.call_id, absl::DeadlineExceededError("late"), {}, now_, outbox);
    return std::move(outbox.calls);
  };
  SetPeers({"node1"});
  Answer(Tick());
  now_ += 2 * first().options().gossip_interval;
  const PeerCall exchange = Tick().at(0);
  for (int number = 0; number < 1000; ++number) cluster_.Put(0, std::to_string(number), "v");
  Tick();
  const std::vector<PeerCall> again = run_out(exchange);
  EXPECT_TRUE(first().cluster().members[0].reachable);
  ASSERT_THAT(again, SizeIs(1));
  EXPECT_THAT(run_out(again[0]), IsEmpty());
  EXPECT_FALSE(first().cluster().members[0].reachable);
}

TEST_F(ReplicaPeersTest, AnExchangeWithAPeerThatHashesGetsAsLong) {
  SetPeers({"node1"});
  const PeerCall call = Tick().at(0);
  storage::Lsn lsn = 0;
  PeerResponse response = WithoutMarks(cluster_.at(1).Answer(call.request, now_, &lsn).value());
  std::get<ExchangeRootsResponse>(response).responder.settling = true;
  Outbox outbox;
  first().OnReply(call.call_id, std::move(response), {}, now_, outbox);
  now_ += 2 * first().options().gossip_interval;
  EXPECT_THAT(Tick(), ElementsAre(Field(&PeerCall::timeout, first().options().call_timeout)));
}

TEST_F(ReplicaPeersTest, ARemovedPeerIsNeitherShownNorCalled) {
  SetPeers({"node1", "node2"});
  cluster_.Step();
  SetPeers({"node2"});
  EXPECT_THAT(first().cluster().members, ElementsAre(Field(&MemberState::endpoint, "node2")));
  cluster_.Put(0, "key", "1");
  cluster_.Run(absl::Seconds(10));
  EXPECT_EQ(cluster_.Get(1, "key"), absl::nullopt);
  EXPECT_EQ(cluster_.Get(2, "key"), "1");
}

TEST_F(ReplicaPeersTest, RepliesFindTheirPeerInAnotherPlace) {
  SetPeers({"node1", "node2"});
  const std::vector<PeerCall> calls = Tick();
  SetPeers({"node2", "node1"});
  Answer(calls);
  EXPECT_EQ(first().cluster().members[0].summary.value().name, "name2");
  EXPECT_EQ(first().cluster().members[1].summary.value().name, "name1");
}

TEST_F(ReplicaPeersTest, ARepairGoesOnWhileOthersComeAndGo) {
  cluster_.Put(1, "key", "1");
  SetPeers({"node2", "node1"});
  std::vector<PeerCall> calls = BeginAudit();
  SetPeers({"node1"});
  while (!calls.empty()) calls = Answer(calls);
  EXPECT_EQ(cluster_.Get(0, "key"), "1");
  EXPECT_EQ(first().repair_stats().repair_count, 1u);
}

TEST_F(ReplicaPeersTest, APeerThatIsAddedAgainBeginsAnewHoweverOften) {
  cluster_.Put(1, "key", "1");
  std::vector<PeerCall> calls;
  for (size_t round = 0; round < 3 * first().options().audits_max; ++round) {
    SetPeers({});
    SetPeers({"node1"});
    EXPECT_THAT(Answer(calls), IsEmpty());
    EXPECT_FALSE(first().cluster().members[0].summary.has_value());
    calls = BeginAudit();
    ASSERT_THAT(calls, SizeIs(1));
  }
  EXPECT_EQ(first().repair_stats().failed_repair_count, 0u);
}

TEST_F(ReplicaPeersTest, WritesOnTheirWayToARemovedPeerCountAsDropped) {
  SetPeers({"node1"});
  Answer(Tick());
  cluster_.Put(0, "sent", "1");
  const std::vector<PeerCall> calls = Tick();
  cluster_.Put(0, "queued", "2");
  SetPeers({});
  EXPECT_THAT(Answer(calls), IsEmpty());
  EXPECT_EQ(first().push_stats().dropped_record_count, 2u);
  EXPECT_EQ(first().push_stats().pushed_record_count, 0u);
}

TEST_F(ReplicaPeersTest, TheClockMattersWhileThereArePeers) {
  EXPECT_OK(first().CheckClock(absl::UnixEpoch()));
  SetPeers({"node1"});
  EXPECT_THAT(first().CheckClock(absl::UnixEpoch()), StatusIs(absl::StatusCode::kUnavailable));
  SetPeers({});
  EXPECT_OK(first().CheckClock(absl::UnixEpoch()));
}

TEST_F(ReplicaPeersTest, TheSearchForDamageKnowsWhetherAnybodyCanHeal) {
  EXPECT_FALSE(first().Scrub().value().has_peers);
  SetPeers({"node1"});
  EXPECT_TRUE(first().Scrub().value().has_peers);
}

TEST_F(ReplicaPeersTest, SummariesSayWhoIsBeingRepairedUntilItIsRemoved) {
  cluster_.Put(1, "key", "1");
  SetPeers({"node1"});
  BeginAudit();
  const auto is_the_peer = ElementsAre(cluster_.at(1).caller().node_id);
  now_ = first().next_tick();
  EXPECT_THAT(std::get<ExchangeRootsRequest>(Tick().at(0).request).sender.repairs_with,
              is_the_peer);
  storage::Lsn lsn = 0;
  ASSERT_OK_AND_ASSIGN(const PeerResponse answer,
                       first().Answer(ExchangeRootsRequest(), now_, &lsn));
  EXPECT_THAT(std::get<ExchangeRootsResponse>(answer).responder.repairs_with, is_the_peer);
  SetPeers({});
  EXPECT_THAT(first().Summary(&lsn).repairs_with, IsEmpty());
}

TEST_F(ReplicaPeersTest, ANodeWithoutPeersKnowsWhoCallsItForAsLongAsThatLasts) {
  first().NoteListening("0.0.0.0:1");
  SetPeers({"node0", "node1"});
  cluster_.Run(absl::Seconds(10));
  EXPECT_THAT(cluster_.at(1).cluster().newcomers, ElementsAre(Field(&Newcomer::endpoint, "node0")));
  EXPECT_THAT(first().cluster().newcomers, IsEmpty());
  cluster_.Kill(0);
  cluster_.Run(absl::Seconds(10));
  EXPECT_THAT(cluster_.at(1).cluster().newcomers, IsEmpty());
}

}  // namespace
}  // namespace slipstream::node
