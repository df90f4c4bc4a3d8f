// What the clients of a node get at level ONE while that node is filling or stale.

#include "node/service/read_through.h"

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "gtest/gtest.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_answer.h"
#include "node/messages/peer_messages.h"
#include "node/record/command.h"
#include "node/replica/cluster_view.h"
#include "node/replica/epoch_view.h"
#include "node/replica/replica_types.h"
#include "node/service/consistency.h"
#include "node/service/group_run.h"
#include "node/service/key_calls.h"
#include "node/store/scope.h"
#include "storage/engine.h"
#include "storage/engine_results.h"
#include "storage/io/memory_file_system.h"
#include "storage/precondition.h"
#include "tests/replica/grown_fixture.h"

namespace slipstream::node {
namespace {

using testing::ElementsAre;

// The clients call the node 2. Once its disk is replaced, repairs with it get nowhere until
// `may_repair_` is set.
class ReadThroughTest : public GrownFixture, public Client {
 protected:
  using Intercepted = absl::optional<absl::StatusOr<PeerResponse>>;

  ReadThroughTest() {
    Grow();
    cluster_.Put(0, "session", "ada");
    cluster_.Put(0, "visits", "41");
    Rest();
    cluster_.interceptor = [this](size_t from, size_t to, const PeerRequest& request) {
      return from == 2 || to == 2 ? Intercept(to, request) : Intercepted();
    };
  }

  const Grants& grants() const override { return grants_; }
  absl::Time deadline() const override { return absl::InfiniteFuture(); }
  bool is_gone() const override { return is_gone_; }
  absl::Status Hold(size_t) override { return absl::OkStatus(); }

  Intercepted Intercept(size_t to, const PeerRequest& request) {
    const bool searches = std::holds_alternative<ListChangesRequest>(request) ||
                          std::holds_alternative<merkle::ReconcileRequest>(request);
    if (searches && !may_repair_) return absl::UnavailableError("the repair is held up");
    if (std::holds_alternative<FetchRecordsRequest>(request) && !may_fetch_)
      return absl::DeadlineExceededError("no answer");
    if (!std::holds_alternative<ReadVersionsRequest>(request)) return absl::nullopt;
    ++asked_count_;
    return to < refusals_.size() ? Intercepted(refusals_[to]) : Intercepted();
  }

  // Restarts the node 2 on `disk`, and lets no time pass.
  void ReplaceDisk(Disk disk = std::make_unique<storage::MemoryFileSystem>()) {
    may_repair_ = false;
    cluster_.Kill(2);
    cluster_.PutBack(2, std::move(disk));
    Boot(2, {.join = {"node0"}});
  }

  // Makes the call that `serve` begins, and lets time pass until it is answered.
  template <typename Result, typename Serve>
  absl::StatusOr<Result> Call(Serve serve) {
    Consistency consistency(&cluster_.service(2), this);
    if (!token_.empty()) EXPECT_OK(consistency.SetToken(token_));
    absl::optional<absl::StatusOr<Result>> answer;
    serve(consistency, [&answer](absl::StatusOr<Result> result) { answer = std::move(result); });
    while (!answer.has_value()) cluster_.Run(absl::Milliseconds(5));
    answer_token_ = consistency.TokenText();
    return *std::move(answer);
  }

  static std::string Show(const storage::ReadResult& read) { return read.found ? read.value : "-"; }
  std::string Get(absl::string_view key) {
    const auto serve = [key](Consistency& call, auto done) { ServeGet(call, key, done); };
    const absl::StatusOr<storage::ReadResult> read = Call<storage::ReadResult>(serve);
    return read.ok() ? Show(*read) : base::ReasonOf(read.status());
  }
  absl::StatusOr<CommandResult> Run(const Command& command) {
    return Call<CommandResult>(
        [&command](Consistency& call, auto done) { ServeCommand(call, command, done); });
  }

  void ExpectToConverge() {
    may_repair_ = true;
    Settle();
    EXPECT_EQ(ViewOf(2).phase, MemberPhase::kReady);
    EXPECT_TRUE(cluster_.Converged());
    EXPECT_EQ(cluster_.at(2).store().faults().report().count, 0);
  }

  bool may_repair_ = true;
  bool may_fetch_ = true;
  std::string token_;  // Sent with each call.
  std::string answer_token_;
  bool is_gone_ = false;
  std::vector<absl::Status> refusals_;  // With which the first nodes answer a call for versions.
  size_t asked_count_ = 0;
  const Grants grants_;
};

TEST_F(ReadThroughTest, AFillingNodeFindsWhatTheMembersHave) {
  ReplaceDisk();
  Rest();
  ASSERT_EQ(cluster_.Get(2, "session"), absl::nullopt);
  EXPECT_EQ(Get("session"), "ada");
  EXPECT_EQ(Get("unknown"), "-");
  ExpectToConverge();
}

TEST_F(ReadThroughTest, AReadWaitsUntilANewNodeHasMetItsCluster) {
  ReplaceDisk();
  EXPECT_EQ(Get("session"), "ada");
}

TEST_F(ReadThroughTest, AReadWaitsLikewiseOnANodeWithAListOfPeers) {
  may_repair_ = false;
  cluster_.Kill(2);
  cluster_.PutBack(2, std::make_unique<storage::MemoryFileSystem>());
  StartAlone(2, [](ReplicaOptions& options) { options.peers = {"node0", "node1", "node2"}; });
  EXPECT_EQ(Get("session"), "ada");
}

TEST_F(ReadThroughTest, ANewNodeFindsKeysBelowTheFloor) {
  Collect(0);
  ReplaceDisk();
  EXPECT_EQ(Get("session"), "ada");
  Rest();
  ASSERT_EQ(ViewOf(2).phase, MemberPhase::kStale);
  EXPECT_EQ(Get("visits"), "41");
  ExpectToConverge();
}

TEST_F(ReadThroughTest, AMultiGetTakesAsManyFetchesAsItsValuesNeed) {
  const std::string large(250 << 10, 'v');
  const std::vector<absl::string_view> keys = {"a", "b", "c", "d", "e", "f", "a"};
  for (const absl::string_view key : keys) cluster_.Put(0, key, large);
  Rest();
  ReplaceDisk();
  ASSERT_OK_AND_ASSIGN(const auto reads,
                       Call<std::vector<storage::ReadResult>>(
                           [&](Consistency& call, auto done) { ServeMultiGet(call, keys, done); }));
  ASSERT_EQ(reads.size(), keys.size());
  for (const storage::ReadResult& read : reads) EXPECT_TRUE(read.value == large);
}

TEST_F(ReadThroughTest, TheGetsOfAPipelineFindWhatTheMembersHave) {
  ReplaceDisk();
  Rest();
  cluster_.Put(2, "first", "makes the log");
  Consistency consistency(&cluster_.service(2), this);
  GroupRun writes(&consistency, {{.key = "other", .value = "v"}});
  EXPECT_TRUE(writes.RunAtOnce());
  GroupRun reads(&consistency, {{.kind = Operation::Kind::kGet, .key = "session"}});
  ASSERT_FALSE(reads.RunAtOnce());
  reads.RunRest([](const absl::Status& status) { EXPECT_OK(status); });
  EXPECT_THAT(reads.TakeResults(), ElementsAre(testing::Field(&OperationResult::value, "ada")));
}

TEST_F(ReadThroughTest, WritesThatDependOnAKeySeeWhatTheMembersHave) {
  ReplaceDisk();
  Rest();
  EXPECT_EQ(Run({.kind = Command::Kind::kIncrement, .key = "visits", .by = 1}).value().value, "42");
  EXPECT_OK(Run({.kind = Command::Kind::kTouch, .key = "first"}));
  const auto add = [](Consistency& call, auto done) {
    ServeTransact(call, {{.kind = storage::Precondition::Kind::kAbsent, .key = "session"}},
                  {{.key = "session", .value = "bob"}}, done);
  };
  EXPECT_EQ(base::ReasonOf(Call<Versions>(add).status()), base::kReasonTransactionConflict);
  ExpectToConverge();
  EXPECT_EQ(Everywhere("visits"), "42 42 42");
  EXPECT_EQ(Everywhere("session"), "ada ada ada");
}

TEST_F(ReadThroughTest, AStaleNodeShowsNoKeyWhoseDeleteIsForgotten) {
  cluster_.Kill(2);
  Disk old_copy = cluster_.disk(2).Clone();
  Boot(2, {});
  cluster_.Delete(0, "session");
  cluster_.Put(0, "visits", "50");
  Collect(0);
  ReplaceDisk(std::move(old_copy));
  Rest();
  ASSERT_EQ(ViewOf(2).phase, MemberPhase::kStale);
  ASSERT_EQ(cluster_.Get(2, "session"), "ada");
  EXPECT_EQ(Get("session"), "-");
  EXPECT_EQ(Get("visits"), "50");
  EXPECT_EQ(Get("first"), "v");
  EXPECT_EQ(cluster_.at(2).store().discarder().discarded_count(), 1);
  EXPECT_TRUE(cluster_.at(2).store().discarder().has_folder()) << "no copy was kept";
  ExpectToConverge();
}

TEST_F(ReadThroughTest, AWriteThatNoMemberHasYetStays) {
  Collect(0);
  ReplaceDisk();
  Rest();
  ASSERT_EQ(ViewOf(2).phase, MemberPhase::kStale);
  // No step follows, so neither write is pushed.
  cluster_.Put(2, "fresh", "v");
  cluster_.Delete(2, "session");
  EXPECT_EQ(Get("fresh"), "v");
  EXPECT_EQ(Get("session"), "-");
  EXPECT_EQ(cluster_.Get(0, "session"), "ada");
}

TEST_F(ReadThroughTest, OneMemberThatAnswersIsEnough) {
  ReplaceDisk();
  Rest();
  refusals_ = {absl::DeadlineExceededError("no answer")};
  EXPECT_EQ(Get("session"), "ada");
  refusals_.push_back(refusals_[0]);
  EXPECT_EQ(Get("visits"), gossip::kReasonNodeStale);
  EXPECT_EQ(Get("session"), gossip::kReasonNodeStale);
}

TEST_F(ReadThroughTest, AMemberThatLacksTheKeyDoesNotCutTheFetchFromAnotherShort) {
  ReplaceDisk();
  Rest();
  Replica& replica = cluster_.at(2);
  const ReadSources sources = replica.view()->read_sources;
  ASSERT_EQ(sources.peers.size(), 2);
  const base::KeyId key_id = base::KeyIdOf("session");
  ReadThrough read(&replica.store(), sources, {.key_ids = {key_id}, .timeout = absl::Seconds(1)},
                   LimitsOf(replica.options()));
  Outbox outbox;
  ASSERT_FALSE(read.Start(cluster_.now(), outbox).has_value());
  const auto tell = [&](size_t index, const base::Version& version) {
    const ReadVersionsResponse told{.actor = sources.peers[index].actor,
                                    .versions = {{.version = version}}};
    return read.OnReply(outbox.calls[index].call_id, told, cluster_.now(), outbox);
  };
  ASSERT_FALSE(tell(0, cluster_.at(0).store().VersionOf(key_id)).has_value());
  EXPECT_FALSE(tell(1, {}).has_value());
}

TEST_F(ReadThroughTest, AKeyThatAMemberHasNamedIsNeverCalledAbsent) {
  ReplaceDisk();
  Rest();
  may_fetch_ = false;
  const auto get = [](Consistency& call, auto done) { ServeGet(call, "session", done); };
  EXPECT_EQ(base::ReasonOf(Call<storage::ReadResult>(get).status()), gossip::kReasonNodeStale);
}

TEST_F(ReadThroughTest, AMemberThatHasTheWritesOfATokenStandsInForTheNode) {
  ReplaceDisk();
  Rest();
  ASSERT_EQ(Get("session"), "ada");
  token_ = answer_token_;
  const absl::Time begin = cluster_.now();
  EXPECT_EQ(Get("visits"), "41");
  EXPECT_LT(cluster_.now() - begin, absl::Milliseconds(100));

  refusals_.assign(2, absl::DeadlineExceededError("no answer"));
  const auto get = [](Consistency& call, auto done) { ServeGet(call, "first", done); };
  EXPECT_EQ(base::ReasonOf(Call<storage::ReadResult>(get).status()), gossip::kReasonTokenAhead);
}

TEST_F(ReadThroughTest, AMemberThatLacksTheWritesOfATokenDoesNot) {
  ReplaceDisk();
  Rest();
  token_ = ToString(
      gossip::Token{{.hlc = cluster_.at(0).engine().last_hlc(), .actor = base::ActorId{7}}});
  const auto get = [](Consistency& call, auto done) { ServeGet(call, "session", done); };
  EXPECT_EQ(base::ReasonOf(Call<storage::ReadResult>(get).status()), gossip::kReasonTokenAhead);
}

TEST_F(ReadThroughTest, NothingIsWrittenForAClientThatHasLeftMeanwhile) {
  ReplaceDisk();
  Rest();
  cluster_.observer = [this](size_t, size_t, const PeerRequest&, PeerResponse&) {
    is_gone_ = true;
  };
  EXPECT_TRUE(absl::IsCancelled(
      Run({.kind = Command::Kind::kIncrement, .key = "visits", .by = 1}).status()));
  ExpectToConverge();
  EXPECT_EQ(Everywhere("visits"), "41 41 41");
}

TEST_F(ReadThroughTest, AChangeOfEpochThatNeverEndsHoldsAReadForTwoSeconds) {
  ReplaceDisk();
  Rest();
  refusals_.assign(2, ScopeChanged("the two nodes are in different epochs"));
  const absl::Time begin = cluster_.now();
  EXPECT_EQ(Get("session"), gossip::kReasonNodeStale);
  EXPECT_GE(cluster_.now() - begin, absl::Seconds(2));
  EXPECT_LT(cluster_.now() - begin, absl::Seconds(3));
}

TEST_F(ReadThroughTest, ANewNodeThatIsCutOffRefusesAtOnce) {
  cluster_.Isolate(2, true);
  ReplaceDisk();
  Rest();
  const absl::Time begin = cluster_.now();
  EXPECT_EQ(Get("session"), gossip::kReasonNodeStale);
  EXPECT_LT(cluster_.now() - begin, absl::Milliseconds(100));
}

TEST_F(ReadThroughTest, ANodeWithItsDataAsksNobodyAfterARestartOrInANewEpoch) {
  may_repair_ = false;
  Boot(2, {.join = {"node0"}});
  EXPECT_EQ(Get("session"), "ada");
  BootNew({.join = {"node0"}});
  Rest();
  ASSERT_EQ(ViewOf(2).phase, MemberPhase::kTransferring);
  EXPECT_FALSE(cluster_.at(2).view()->read_sources.can_vouch);
  EXPECT_EQ(Get("session"), "ada");
  EXPECT_EQ(asked_count_, 0);
}

TEST_F(ReadThroughTest, ANodeThatHasFilledAsksNobody) {
  ReplaceDisk();
  ExpectToConverge();
  EXPECT_EQ(Get("session"), "ada");
  EXPECT_EQ(asked_count_, 0);
}

TEST_F(ReadThroughTest, KeysThatANodeBringsAlongAreNotTakenForDeleted) {
  const size_t loner = BootNew({});
  cluster_.Put(loner, "brought", "v");
  ASSERT_OK(cluster_.at(loner).engine().Flush(storage::Engine::FlushMode::kSync));
  Collect(0);
  cluster_.interceptor = nullptr;
  cluster_.observer = [&](size_t, size_t, const PeerRequest&, PeerResponse&) {
    if (!cluster_.at(loner).store().members().saved()->is_merging) return;
    EXPECT_FALSE(cluster_.at(loner).view()->read_sources.can_vouch);
    ++asked_count_;
  };
  Boot(loner, {.join = {"node0"}});
  Settle();
  EXPECT_GT(asked_count_, 0) << "the node has never merged";
  EXPECT_EQ(Everywhere("brought"), "v v v v");
}

}  // namespace
}  // namespace slipstream::node
