// What the simulator's clients and hosts never do: give up, and refuse.

#include "node/service/key_calls.h"

#include <cstddef>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gossip/marks/token.h"
#include "gtest/gtest.h"
#include "node/service/consistency.h"
#include "node/service/host.h"
#include "node/service/service.h"
#include "node/service/update.h"
#include "node/testing/replica_cluster.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

// Calls of node 0, with this fixture as their client and their host.
class KeyCallsTest : public testing::Test, public Client, public Host {
 protected:
  KeyCallsTest() { cluster_.Run(absl::Seconds(5)); }

  const Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return cluster_.now() + absl::Seconds(30); }
  bool is_gone() const override { return is_gone_; }
  absl::Status Hold(size_t bytes) override {
    return bytes <= room_ ? absl::OkStatus() : absl::ResourceExhaustedError("no room");
  }

  absl::Time Now() override { return cluster_.now(); }
  void RunWhenDurable(storage::Lsn, Then then) override {
    then(cluster_.at(0).engine().Flush(storage::Engine::FlushMode::kSync).status());
  }
  void RunOnReader(Then then) override { then(reader_status_); }
  void CallPeer(PeerCall, absl::AnyInvocable<void(absl::StatusOr<PeerResponse>)>) override {
    ADD_FAILURE() << "a call at ONE needs no peer";
  }
  void OnStreamed(uint64_t) override {}
  void OnWritten(absl::Span<const storage::Mutation>, storage::Atomicity,
                 const storage::WriteResult&) override {}
  void WakeProtocol() override {}
  absl::Duration TimeAwake() override { return time_awake_; }
  void RunWhenAwake(Then then) override { when_awake_ = std::move(then); }

  auto Answer() {
    return [this](const auto& result) {
      EXPECT_FALSE(answer_.has_value()) << "a second answer";
      answer_ = result.status();
    };
  }

  // Begins a put whose token names a write that node 0 gets only by LetTokenArrive.
  void BeginPutThatWaits() {
    cluster_.Isolate(1, true);
    ASSERT_OK(consistency_.SetToken(ToString(gossip::Token{cluster_.Put(1, "a", "").versions[0]})));
    cluster_.Step();
    ServeWrite(consistency_, {.key = "k", .value = "v"}, Answer());
    ASSERT_FALSE(answer_.has_value());
  }
  void LetTokenArrive() {
    cluster_.Isolate(1, false);
    cluster_.Run(absl::Seconds(10));
  }

  ReplicaCluster cluster_{2};
  const Service service_{.replica = &cluster_.at(0), .host = this};
  Consistency consistency_{&service_, this};
  Grants grants_;
  bool is_gone_ = false;
  absl::Duration time_awake_ = absl::InfiniteDuration();
  Then when_awake_;
  size_t room_ = 100;
  absl::Status reader_status_;
  absl::optional<absl::Status> answer_;
};

TEST_F(KeyCallsTest, AWriteIsMadeWhenItsTokenHasArrived) {
  BeginPutThatWaits();
  LetTokenArrive();
  EXPECT_EQ(answer_, absl::OkStatus());
  EXPECT_EQ(cluster_.Get(0, "k"), "v");
}

TEST_F(KeyCallsTest, NothingIsWrittenForAClientThatHasGivenUpMeanwhile) {
  BeginPutThatWaits();
  is_gone_ = true;
  LetTokenArrive();
  EXPECT_TRUE(absl::IsCancelled(answer_.value()));
  EXPECT_EQ(cluster_.Get(0, "k"), absl::nullopt);
}

TEST_F(KeyCallsTest, AfterAStallAWriteWaitsAndIsMadeOnlyIfItsClientIsStillThere) {
  for (const bool has_gone : {true, false}) {
    answer_.reset();
    is_gone_ = false;
    time_awake_ = absl::ZeroDuration();
    consistency_.SetLevel(absl::nullopt, Consistency::Use::kWrite);
    ServeWrite(consistency_, {.key = "k", .value = "v"}, Answer());
    ASSERT_FALSE(answer_.has_value());
    is_gone_ = has_gone;
    time_awake_ = kWakingTime;
    std::exchange(when_awake_, nullptr)(absl::OkStatus());
    EXPECT_EQ(answer_.value().ok(), !has_gone);
    EXPECT_EQ(cluster_.Get(0, "k").has_value(), !has_gone);
  }
}

TEST_F(KeyCallsTest, NoKindOfWriteIsMadeForAClientThatHasGone) {
  is_gone_ = true;
  const Operation put{.key = "k", .value = "1"};
  const auto expect_refused = [this] {
    EXPECT_TRUE(storage::IsCallerGone(std::exchange(answer_, {}).value()));
    EXPECT_EQ(cluster_.Get(0, "k"), absl::nullopt);
  };
  ServeWrite(consistency_, put, Answer());
  expect_refused();
  ServeBatch(consistency_, {put}, Answer());
  expect_refused();
  ServeTransact(consistency_, {}, {put}, Answer());
  expect_refused();
  ServeCommand(consistency_, {.kind = Command::Kind::kIncrement, .key = "k", .by = 1}, Answer());
  expect_refused();
  storage::Engine& engine = cluster_.at(0).engine();
  storage::WriteStream stream(&engine);
  ASSERT_OK(engine.Stream({{.key = "k", .value = "1"}}, stream));
  storage::Lsn lsn = 0;
  answer_ = service_.CommitStream(this, {}, stream, &lsn).status();
  expect_refused();
}

TEST_F(KeyCallsTest, AHalfCloseCountsOnlyAfterAWaitAStallOrAPartition) {
  EXPECT_FALSE(service_.DistrustsHalfClose(kStallMin));
  EXPECT_TRUE(service_.DistrustsHalfClose(kStallMin + absl::Milliseconds(1)));
  time_awake_ = absl::Seconds(59);
  EXPECT_TRUE(service_.DistrustsHalfClose({}));
  time_awake_ = absl::Seconds(61);
  EXPECT_FALSE(service_.DistrustsHalfClose({}));
  cluster_.Isolate(1, true);
  cluster_.Run(absl::Seconds(10));
  cluster_.Isolate(1, false);
  cluster_.Run(absl::Seconds(50));
  EXPECT_TRUE(service_.DistrustsHalfClose({}));
  cluster_.Run(absl::Seconds(20));
  EXPECT_FALSE(service_.DistrustsHalfClose({}));
}

TEST_F(KeyCallsTest, AHalfCloseNeverCountsAtANodeAlone) {
  ReplicaCluster alone(1);
  alone.Step();
  EXPECT_FALSE(alone.service(0).DistrustsHalfClose(absl::Hours(1)));
}

TEST_F(KeyCallsTest, AForeignKeyIsRefusedBeforeAnyWait) {
  grants_ = *Grants::Limit(Role::kWriter, {{Access::kWrite, "own/"}});
  cluster_.Isolate(1, true);
  consistency_.SetToken(gossip::Token{cluster_.Put(1, "a", "").versions[0]});
  ServeWrite(consistency_, {.key = "k", .value = "v"}, Answer());
  EXPECT_TRUE(absl::IsPermissionDenied(answer_.value()));
}

TEST_F(KeyCallsTest, NothingIsWrittenIfNoReaderTakesTheCall) {
  reader_status_ = absl::UnavailableError("the server stops");
  ServeTransact(consistency_, {}, {{.key = "k", .value = "v"}}, Answer());
  EXPECT_EQ(answer_, reader_status_);
  EXPECT_EQ(cluster_.Get(0, "k"), absl::nullopt);
}

TEST_F(KeyCallsTest, AnAnswerThatTheClientMayNotHoldIsRefused) {
  cluster_.Put(0, "a", "12345");
  cluster_.Put(0, "b", "12345");
  room_ = 9;
  ServeMultiGet(consistency_, {"a", "b"}, Answer());
  EXPECT_TRUE(absl::IsResourceExhausted(std::exchange(answer_, {}).value()));
  ServeGet(consistency_, "a", Answer());
  EXPECT_EQ(std::exchange(answer_, {}), absl::OkStatus());
  room_ = 4;
  ServeGet(consistency_, "a", Answer());
  EXPECT_TRUE(absl::IsResourceExhausted(answer_.value()));
}

TEST_F(KeyCallsTest, AnUpdateLacksABatchThatHasArrivedAfterItsRead) {
  cluster_.Isolate(1, true);
  const base::Version version = cluster_.Put(1, "deadline", "").versions[0];
  Update early(&service_, Update::Source::kDisk);
  ASSERT_FALSE(early.Read("deadline").found);
  LetTokenArrive();
  EXPECT_FALSE(early.HasBatchOf(version, "deadline"));
  EXPECT_TRUE(Update(&service_, Update::Source::kDisk).HasBatchOf(version, "deadline"));
}

}  // namespace
}  // namespace slipstream::node
