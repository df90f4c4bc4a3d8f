// Levels, tokens and watches through gRPC, on three servers. Roots are exchanged so rarely that a
// link which is cut is not noticed.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "base/version.h"
#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "gtest/gtest.h"
#include "node/server.h"
#include "node/testing/test_server.h"
#include "node/wire/wire_values.h"
#include "slipstream/v1/kv.pb.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using Kv = v1::KvService::Stub;

// For calls that are to run out of time.
constexpr absl::Duration kShort = absl::Milliseconds(1500);

MATCHER_P(HasReason, reason, "") {
  *result_listener << "which is " << base::testing::GetStatus(arg);
  return base::ReasonOf(base::testing::GetStatus(arg)) == reason;
}

template <typename Message>
Message Parse(const std::string& text) {
  Message message;
  SLIP_CHECK(google::protobuf::TextFormat::ParseFromString(text, &message));
  return message;
}

std::string TrailerOf(const grpc::ClientContext& context, const char* name) {
  const auto& trailers = context.GetServerTrailingMetadata();
  const auto found = trailers.find(name);
  return found == trailers.end() ? "" : std::string(found->second.begin(), found->second.end());
}

class ServerLevelTest : public testing::Test {
 protected:
  void SetUp() override {
    options_.replica.gossip_interval = absl::Hours(1);
    options_.watch_progress_interval = absl::Milliseconds(50);
    for (uint64_t index = 0; index < 3; ++index) {
      options_.replica.name = absl::StrCat("n", index);
      options_.write_level = index == 2 ? gossip::Level::kAll : gossip::Level::kOne;
      nodes_.push_back(std::make_unique<TestServer>(options_, nullptr, index + 1));
    }
    for (const auto& node : nodes_) options_.replica.peers.push_back(node->address());
    for (const auto& node : nodes_) node->server().TakeUp(options_);
    // The levels work a moment before the first epoch. A cut link would stop its founding, and a
    // catch-up that is left over would fetch what a test keeps from a node.
    const absl::Time deadline = absl::Now() + kTestTimeout;
    for (const auto& node : nodes_) {
      const Replica& replica = node->server().replica();
      while (replica.cluster().epoch.ready_voter_count < 3 || replica.heartbeat().is_catching_up) {
        ASSERT_LT(absl::Now(), deadline) << "the members do not get ready in an epoch";
        std::this_thread::yield();
      }
    }
    for (size_t index = 0; index < 3; ++index)
      ASSERT_OK(Call(index, &Kv::Wait, "level: LEVEL_ALL"));
    SetTestDeadline(context_);
  }

  template <typename Request, typename Response>
  absl::StatusOr<Response> Call(size_t index,
                                grpc::Status (Kv::*method)(grpc::ClientContext*, const Request&,
                                                           Response*),
                                const std::string& request, absl::Duration timeout = kTestTimeout) {
    return TestServer::Call(nodes_[index]->kv(), method, Parse<Request>(request), timeout);
  }

  absl::Status DeleteRange(size_t index, const std::string& request,
                           absl::Duration timeout = kTestTimeout) {
    grpc::ClientContext context;
    context.set_deadline(absl::ToChronoTime(absl::Now() + timeout));
    const auto reader =
        nodes_[index]->kv().DeleteRange(&context, Parse<v1::DeleteRangeRequest>(request));
    for (v1::DeleteRangeResponse response; reader->Read(&response);) {
    }
    return FromGrpcStatus(reader->Finish(), context);
  }

  // Of the calls that node `index` makes.
  void SetLinks(size_t index, Link link) {
    for (const auto& node : nodes_) nodes_[index]->server().SetLink(node->address(), link);
  }
  void SetAllLinks(Link link) {
    for (size_t index = 0; index < 3; ++index) SetLinks(index, link);
  }

  ServerOptions options_ = TestServer::DefaultOptions();
  std::vector<std::unique_ptr<TestServer>> nodes_;
  grpc::ClientContext context_;
};

TEST_F(ServerLevelTest, EachKindOfWriteReachesItsLevel) {
  const std::string put = "level: LEVEL_ALL operations { kind: OPERATION_KIND_PUT key: ";
  EXPECT_EQ(Call(0, &Kv::Put, "key: 'a' level: LEVEL_ALL").value().level(), v1::LEVEL_ALL);
  EXPECT_OK(nodes_[1]->Get("a"));
  EXPECT_EQ(Call(0, &Kv::Delete, "key: 'a' level: LEVEL_ALL").value().level(), v1::LEVEL_ALL);
  EXPECT_THAT(nodes_[1]->Get("a"), StatusIs(absl::StatusCode::kNotFound));
  EXPECT_EQ(Call(0, &Kv::BatchWrite, put + "'b' }").value().level(), v1::LEVEL_ALL);
  EXPECT_OK(nodes_[1]->Get("b"));
  EXPECT_EQ(Call(0, &Kv::Transact, put + "'c' }").value().level(), v1::LEVEL_ALL);
  EXPECT_OK(nodes_[1]->Get("c"));
  const auto reader =
      nodes_[2]->kv().DeleteRange(&context_, Parse<v1::DeleteRangeRequest>("range { from: 'b' }"));
  for (v1::DeleteRangeResponse response; reader->Read(&response);)
    EXPECT_EQ(response.level(), v1::LEVEL_ALL);
  EXPECT_TRUE(reader->Finish().ok());
  EXPECT_EQ(Call(1, &Kv::Count, "").value().count(), 0);
}

TEST_F(ServerLevelTest, EachCallOfOneKeyIsSerialAtEveryNode) {
  for (size_t index = 0; index < 3; ++index) {
    SCOPED_TRACE(index);
    const std::string key = "level: LEVEL_SERIAL key: 'k' ";
    const std::string swap =
        "level: LEVEL_SERIAL preconditions { key: 'k' value: '41' } "
        "operations { kind: OPERATION_KIND_PUT key: 'k' value: 'text' }";
    EXPECT_THAT(Call(index, &Kv::Touch, key), HasReason(base::kReasonKeyNotFound));
    EXPECT_EQ(Call(index, &Kv::Put, key + "value: '42'").value().level(), v1::LEVEL_SERIAL);
    EXPECT_EQ(Call(index, &Kv::Increment, key).value().value(), 43);
    EXPECT_THAT(Call(index, &Kv::Transact, swap), HasReason(base::kReasonTransactionConflict));
    EXPECT_EQ(Call(index, &Kv::Increment, key + "by: -2").value().value(), 41);
    EXPECT_EQ(Call(index, &Kv::Transact, swap).value().versions_size(), 1);
    EXPECT_THAT(Call(index, &Kv::Increment, key), HasReason("NOT_A_NUMBER"));
    const v1::TouchResponse touched = Call(index, &Kv::Touch, key + "ttl { seconds: 600 }").value();
    const v1::GetResponse got = Call((index + 1) % 3, &Kv::Get, key).value();
    EXPECT_EQ(got.value(), "text");
    EXPECT_NE(got.expires_at_ms(), 0);
    EXPECT_EQ(got.expires_at_ms(), touched.expires_at_ms());
    EXPECT_EQ(got.token(), touched.token());
    EXPECT_OK(Call(index, &Kv::Delete, key));
  }
}

TEST_F(ServerLevelTest, NoCallOfManyKeysIsSerial) {
  const std::string serial = "level: LEVEL_SERIAL ";
  for (const absl::Status& refusal :
       {Call(0, &Kv::MultiGet, serial + "keys: 'a'").status(),
        Call(0, &Kv::BatchWrite, serial + "operations { kind: OPERATION_KIND_PUT key: 'a' }")
            .status(),
        Call(0, &Kv::Wait, serial).status(), DeleteRange(0, serial + "range { prefix: 'a' }")}) {
    EXPECT_THAT(refusal, HasReason(gossip::kReasonSerialOneKey));
  }
}

TEST_F(ServerLevelTest, IncrementsOfManyThreadsAtOneNodeAreAllCounted) {
  constexpr int kThreadCount = 8;
  constexpr int kCountEach = 50;
  std::vector<std::thread> threads;
  while (threads.size() < kThreadCount) {
    threads.emplace_back([this] {
      for (int count = 0; count < kCountEach; ++count)
        EXPECT_OK(Call(0, &Kv::Increment, "key: 'k'"));
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(Call(0, &Kv::Increment, "key: 'k' by: 0 level: LEVEL_ALL").value().value(),
            kThreadCount * kCountEach);
  EXPECT_EQ(Call(1, &Kv::Get, "key: 'k'").value().value(), absl::StrCat(kThreadCount * kCountEach));
}

TEST_F(ServerLevelTest, TheDefaultIsTheServersAndNonsenseIsRefused) {
  EXPECT_EQ(Call(0, &Kv::Put, "key: 'k'").value().level(), v1::LEVEL_ONE);
  EXPECT_EQ(Call(2, &Kv::Put, "key: 'k'").value().level(), v1::LEVEL_ALL);
  EXPECT_EQ(Call(2, &Kv::Get, "key: 'k'").value().level(), v1::LEVEL_ONE);
  EXPECT_THAT(Call(0, &Kv::Put, "key: 'x' level: 9"), HasReason(base::kReasonMessageInvalid));
  EXPECT_THAT(Call(0, &Kv::Put, "key: 'x' token: 's1'"), HasReason(base::kReasonMessageInvalid));
  EXPECT_THAT(Call(0, &Kv::Get, "level: LEVEL_QUORUM"), HasReason(base::kReasonKeySize));
  EXPECT_THAT(nodes_[0]->Get("x"), StatusIs(absl::StatusCode::kNotFound));
}

TEST_F(ServerLevelTest, AnUnknownOutcomeHasItsVersionAndIsSettled) {
  SetAllLinks(Link::kCut);
  context_.set_deadline(absl::ToChronoTime(absl::Now() + kShort));
  v1::PutResponse response;
  const grpc::Status status = nodes_[0]->kv().Put(
      &context_, Parse<v1::PutRequest>("key: 'k' level: LEVEL_QUORUM"), &response);
  EXPECT_THAT(FromGrpcStatus(status, context_), HasReason(gossip::kReasonOutcomeUnknown));
  ASSERT_OK_AND_ASSIGN(const base::Version version,
                       base::ParseVersion(TrailerOf(context_, "slipstream-version")));
  SetAllLinks(Link::kUp);
  EXPECT_OK(
      Call(1, &Kv::Wait,
           absl::StrCat("level: LEVEL_QUORUM version {", ToProto(version).DebugString(), "}")));
  EXPECT_OK(Call(2, &Kv::Get, "key: 'k' level: LEVEL_QUORUM"));
}

TEST_F(ServerLevelTest, ARangeThatIsEmptyOnOneNodeHasReachedNoLevel) {
  ASSERT_OK(Call(0, &Kv::Put, "key: 'k' level: LEVEL_ALL"));
  SetAllLinks(Link::kCut);
  const std::string range = "range { from: 'k' } ";
  ASSERT_OK(DeleteRange(0, range + "level: LEVEL_ONE"));
  EXPECT_OK(DeleteRange(0, range + "level: LEVEL_ONE"));
  EXPECT_THAT(DeleteRange(0, range + "level: LEVEL_ALL", kShort),
              HasReason(gossip::kReasonLevelUnreachable));
  SetAllLinks(Link::kUp);
  // No exchange of roots comes, so a token makes the peers fetch what they have missed.
  const std::string token = "token: '" + Call(0, &Kv::Count, "").value().token() + "'";
  for (size_t index = 1; index < 3; ++index) ASSERT_OK(Call(index, &Kv::Wait, token));
  EXPECT_OK(DeleteRange(0, range + "level: LEVEL_ALL"));
}

TEST_F(ServerLevelTest, AWriteThatHadLostNamesTheWinner) {
  SetLinks(1, Link::kCut);
  // Not by a write of node 1, which node 0 might fetch and then outdo.
  const storage::Record winner{
      .key = "k",
      .value = "wins",
      .version = {base::HlcFromTime(absl::Now() + absl::Seconds(50)), base::ActorId{7}},
      .sequence = 1};
  ASSERT_OK(nodes_[1]->server().replica().store().Apply({winner}, storage::Atomicity::kEach,
                                                        absl::Now()));
  ASSERT_OK_AND_ASSIGN(const v1::PutResponse put, Call(0, &Kv::Put, "key: 'k' level: LEVEL_ALL"));
  ASSERT_EQ(put.superseded_size(), 1);
  EXPECT_EQ(FromProto(put.superseded(0).version()), FromProto(put.version()));
  EXPECT_EQ(FromProto(put.superseded(0).by()), winner.version);
}

TEST_F(ServerLevelTest, ARefusedWriteAppendsNothing) {
  // One more node, whose only peer is of another cluster.
  options_.replica.peers.resize(1);
  options_.replica.storage.cluster_name = "other";
  nodes_.push_back(std::make_unique<TestServer>(options_, nullptr, nodes_.size() + 1));
  EXPECT_THAT(Call(3, &Kv::Put, "key: 'k' level: LEVEL_QUORUM"),
              HasReason(gossip::kReasonLevelUnreachable));
  EXPECT_EQ(nodes_[3]->server().replica().engine().appended_lsn(), 0);
}

TEST_F(ServerLevelTest, ReadsFindWhatWasNotPushed) {
  SetAllLinks(Link::kCut);
  const std::string token =
      " token: '" + Call(0, &Kv::Put, "key: 'k' value: 'v'").value().token() + "'";
  EXPECT_THAT(Call(1, &Kv::Get, "key: 'k'" + token, kShort), HasReason(gossip::kReasonTokenAhead));
  SetLinks(1, Link::kUp);
  EXPECT_EQ(Call(1, &Kv::Count, token).value().count(), 1);
  ASSERT_OK(nodes_[0]->Put("k", "newer"));
  EXPECT_EQ(
      Call(1, &Kv::MultiGet, "keys: ['absent', 'k'] level: LEVEL_ALL").value().items(1).value(),
      "newer");
  EXPECT_EQ(nodes_[2]->Get("k").value().value(), "newer");
}

TEST_F(ServerLevelTest, AKeyThatIsNotFoundHasTheTokenOfItsDelete) {
  ASSERT_OK_AND_ASSIGN(const v1::Version version, nodes_[0]->Delete("k"));
  v1::GetResponse response;
  EXPECT_FALSE(nodes_[0]->kv().Get(&context_, Parse<v1::GetRequest>("key: 'k'"), &response).ok());
  EXPECT_EQ(TrailerOf(context_, "slipstream-token"), ToString(gossip::Token{FromProto(version)}));
}

TEST_F(ServerLevelTest, AGroupHasAnOutcomeForEachOperation) {
  const auto stream = nodes_[0]->kv().Pipeline(&context_);
  const auto run = [&stream](const std::string& terms) {
    auto request = Parse<v1::PipelineRequest>(terms);
    *request.add_operations() = PutOperation("k", "v");
    *request.add_operations() = GetOperation("k");
    v1::PipelineResponse response;
    SLIP_CHECK(stream->Write(request) && stream->Read(&response));
    return response;
  };
  EXPECT_EQ(run("level: LEVEL_ALL").results(0).code(), 0);
  EXPECT_OK(nodes_[2]->Get("k"));
  EXPECT_EQ(run("level: 9").results(1).reason(), base::kReasonMessageInvalid);
  SetAllLinks(Link::kCut);
  nodes_[0]->server().replica().LimitWaits(absl::Milliseconds(10));
  EXPECT_EQ(
      run("token: '" + Call(1, &Kv::Put, "key: 'x'").value().token() + "'").results(0).reason(),
      gossip::kReasonTokenAhead);
  const v1::PipelineResponse unknown = run("level: LEVEL_QUORUM");
  EXPECT_EQ(unknown.results(0).reason(), gossip::kReasonOutcomeUnknown);
  EXPECT_EQ(unknown.results(0).version().hlc(), unknown.results(1).version().hlc());
  EXPECT_EQ(unknown.results(1).value(), "v");
  stream->WritesDone();
  EXPECT_TRUE(stream->Finish().ok());
}

TEST_F(ServerLevelTest, ATransactionBeginsAtItsTokenAndCommitsAtItsLevel) {
  SetLinks(0, Link::kCut);
  const std::string token = Call(0, &Kv::Put, "key: 'k' value: 'v'").value().token();
  const auto stream = nodes_[1]->kv().Transaction(&context_);
  const auto step = [&stream](const std::string& request) {
    v1::TransactionResponse response;
    EXPECT_TRUE(stream->Write(Parse<v1::TransactionRequest>(request)) && stream->Read(&response));
    return response;
  };
  step("begin { token: '" + token + "' }");
  EXPECT_EQ(step("operation { kind: OPERATION_KIND_GET key: 'k' }").value(), "v");
  step("operation { kind: OPERATION_KIND_PUT key: 'done' }");
  EXPECT_EQ(step("commit { level: LEVEL_ALL }").level(), v1::LEVEL_ALL);
  EXPECT_OK(nodes_[2]->Get("done"));
  EXPECT_TRUE(stream->Finish().ok());
}

TEST_F(ServerLevelTest, AWatchHasProgressAndEventsAndEndsWithItsNode) {
  const auto reader = nodes_[1]->kv().Watch(&context_, Parse<v1::WatchRequest>("key: 'k'"));
  v1::WatchResponse response;
  for (int count = 0; count < 2; ++count) {
    ASSERT_TRUE(reader->Read(&response));
    EXPECT_TRUE(response.current());
  }
  ASSERT_OK(nodes_[0]->Put("k2", "another key"));
  ASSERT_OK(nodes_[0]->Put("k", "v"));
  while (response.events().empty()) ASSERT_TRUE(reader->Read(&response));
  EXPECT_EQ(response.events(0).value(), "v");
  ASSERT_OK(nodes_[1]->server().Drain());
  while (reader->Read(&response)) EXPECT_TRUE(response.events().empty());
  EXPECT_THAT(FromGrpcStatus(reader->Finish(), context_), HasReason(base::kReasonDraining));
}

TEST_F(ServerLevelTest, RootDoesNotTakeAFaultForWritesUnderWay) {
  SetAllLinks(Link::kCut);
  ASSERT_OK_AND_ASSIGN(const v1::Version version, nodes_[0]->Put("k", "v"));
  Replica& writer = nodes_[0]->server().replica();
  while (writer.push_stats().dropped_record_count < 2) std::this_thread::yield();
  for (size_t index = 1; index < 3; ++index)
    nodes_[index]->server().replica().store().ledger().Raise(FromProto(version));
  SetLinks(1, Link::kUp);
  const v1::RootResponse fault = nodes_[1]->Root().value();
  EXPECT_FALSE(fault.converged() || fault.writes_under_way());
}

TEST_F(ServerLevelTest, RootTellsOfWritesUnderWay) {
  SetAllLinks(Link::kCut);
  ASSERT_OK(nodes_[0]->Put("k", "v"));
  SetLinks(1, Link::kUp);
  const v1::RootResponse traffic = nodes_[1]->Root().value();
  EXPECT_TRUE(traffic.writes_under_way());
  EXPECT_FALSE(traffic.has_agreed_ms_ago());  // Node 2 cannot fetch it.
}

}  // namespace
}  // namespace slipstream::node
