// Both ends of a back channel, and the calls between them.
#include <cstddef>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/peer/back_channel_call.h"
#include "node/peer/back_channel_keeper.h"
#include "node/peer/back_channels.h"
#include "node/peer/peer_client.h"
#include "node/rpc/caller_metadata.h"
#include "node/testing/test_server.h"
#include "node/tls/testing/test_authority.h"
#include "node/wire/wire.h"

namespace slipstream::node {
namespace {

using absl::StatusCode;
using base::testing::IsOkAndHolds;
using base::testing::StatusIs;
using ::testing::HasSubstr;

constexpr gossip::NodeId kEdgeId = 77;
constexpr char kEdge[] = "@edge";

bool Eventually(absl::FunctionRef<bool()> holds) {
  const absl::Time end = absl::Now() + kTestTimeout;
  while (!holds()) {
    if (absl::Now() > end) return false;
  }
  return true;
}

struct Replied {
  absl::StatusOr<PeerResponse> response;
  WireBytes bytes;
};

std::future<Replied> Begin(PeerTransport& transport, PeerCall call) {
  std::promise<Replied> promise;
  std::future<Replied> future = promise.get_future();
  transport.Call(std::move(call),
                 [promise = std::move(promise)](auto response, auto bytes) mutable {
                   promise.set_value({std::move(response), bytes});
                 });
  return future;
}

PeerCall Fetch(const std::string& key, absl::Duration timeout = kTestTimeout) {
  return {.endpoint = kEdge,
          .request = FetchRecordsRequest{.key_ids = {base::KeyIdOf(key)}},
          .timeout = timeout};
}

PeerCall Push(size_t value_bytes, absl::Duration timeout = kTestTimeout) {
  const storage::Record record{.key = "pushed",
                               .value = std::string(value_bytes, 'v'),
                               .version = {.hlc = 1, .actor = base::ActorId{1}},
                               .sequence = 1};
  return {
      .endpoint = kEdge, .request = PushRecordsRequest{.groups = {{record}}}, .timeout = timeout};
}

std::string ValueOf(const Replied& replied) {
  SLIP_CHECK_OK(replied.response.status());
  return std::get<FetchRecordsResponse>(*replied.response).records.at(0).value;
}

// A node that has the edge as a contact without an address.
class Hub : public TestServer {
 public:
  explicit Hub(const ServerOptions& options = DefaultOptions()) : TestServer(options) {
    server().TakeUp(options);  // Returns when the replica has given its own contacts.
    peers().SetContacts({{.endpoint = kEdge, .admitted = kEdgeId}});
  }

  PeerTransport& peers() { return *server().serving().peers; }
  Replied Call(PeerCall call) { return Begin(peers(), std::move(call)).get(); }
  bool ReachesEdge() { return Call(Fetch("key")).response.ok(); }
  // Of the streams that were opened to it.
  uint64_t CountEnded(StatusCode code) {
    const CallMetrics::Totals totals =
        server().serving().records->metrics.Read(Method::kBackChannel);
    return totals.code_counts[static_cast<size_t>(code)];
  }
};

// A node that keeps a back channel open to `hub`.
class Edge : public TestServer {
 public:
  explicit Edge(const Hub& hub, const ServerOptions& options = DefaultOptions())
      : TestServer(options, /*disk=*/nullptr, /*seed=*/2),
        client_({.node_id = kEdgeId}, options.security) {
    client_.SetContacts({{.endpoint = hub.address(), .needs_back_channel = true}});
    client_.KeepBackChannels(&server().peer_serving());
  }

  PeerClient& client() { return client_; }

 private:
  PeerClient client_;
};

// A stream that does only what the test does with it.
class BareStream {
 public:
  explicit BareStream(Hub& hub, const PeerCaller& opener = {.node_id = kEdgeId}) {
    SetTestDeadline(context_);
    AddCaller(opener, context_);
    stream_ = hub.peer().BackChannel(&context_);
    stream_->WaitForInitialMetadata();
  }
  ~BareStream() { Break(); }

  BackCall Read() {
    BackCall call;
    EXPECT_TRUE(stream_->Read(&call));
    return call;
  }
  void Answer(const BackCall& call, const std::string& error) {
    BackAnswer answer;
    answer.set_call_id(call.call_id());
    answer.set_code(static_cast<int>(StatusCode::kAborted));
    answer.set_message(error);
    EXPECT_TRUE(stream_->Write(answer));
  }
  void Break() { context_.TryCancel(); }
  absl::Status AwaitEnd() { return FromGrpcStatus(stream_->Finish(), context_); }

 private:
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientReaderWriter<BackAnswer, BackCall>> stream_;
};

TEST(BackChannelTest, CallsGoBothWaysAndCountTheSameBytes) {
  Hub hub;
  EXPECT_THAT(hub.Call(Fetch("key")).response,
              StatusIs(StatusCode::kUnavailable, HasSubstr("no address")));
  Edge edge(hub);
  ASSERT_TRUE(Eventually([&] { return hub.ReachesEdge(); }));
  ASSERT_OK(edge.Put("key", "of the edge"));
  ASSERT_OK(hub.Put("key", "of the hub"));
  const WireBytes before = hub.peers().bytes();
  const Replied back = hub.Call(Fetch("key"));
  EXPECT_EQ(ValueOf(back), "of the edge");
  EXPECT_EQ(hub.peers().bytes().response, before.response + back.bytes.response);

  PeerCall call = Fetch("key");
  call.endpoint = hub.address();
  EXPECT_EQ(ValueOf(Begin(edge.client(), call).get()), "of the hub");
  call.endpoint = edge.address();
  hub.peers().SetContacts({{.endpoint = edge.address()}});
  const Replied dialled = hub.Call(call);
  EXPECT_EQ(back.bytes.request, dialled.bytes.request);
  EXPECT_EQ(back.bytes.response, dialled.bytes.response);
}

TEST(BackChannelTest, AServerKeepsOneUntilItDrains) {
  Hub hub;
  TestServer edge(TestServer::DefaultOptions(), /*disk=*/nullptr, /*seed=*/2);
  edge.server().TakeUp(TestServer::DefaultOptions());
  ASSERT_OK(edge.Put("key", "of the edge"));
  // Its address leads to another node, as it may behind NAT.
  PeerCall call = Fetch("key");
  call.endpoint = hub.address();
  ASSERT_OK(hub.Put("key", "of the hub"));
  hub.peers().SetContacts(
      {{.endpoint = call.endpoint, .admitted = edge.server().replica().caller().node_id}});
  edge.server().serving().peers->SetContacts(
      {{.endpoint = hub.address(), .needs_back_channel = true}});
  ASSERT_TRUE(Eventually([&] { return ValueOf(hub.Call(call)) == "of the edge"; }));
  ASSERT_OK(edge.server().Drain());
  EXPECT_TRUE(Eventually([&] { return hub.CountEnded(StatusCode::kUnavailable) == 1; }));
}

TEST(BackChannelTest, CarriesTheLargestRecordBothWays) {
  Hub hub;
  ServerOptions options = TestServer::DefaultOptions();
  options.replica.storage.limits.value_bytes_max = kWireValueBytesMax;
  options.replica.storage.limits.batch_bytes_max = kPeerMessageBytesMax;
  options.replica.storage.segment_bytes = storage::Options().segment_bytes;
  Edge edge(hub, options);
  ASSERT_TRUE(Eventually([&] { return hub.ReachesEdge(); }));
  ASSERT_OK(hub.Call(Push(kWireValueBytesMax)).response);
  EXPECT_EQ(ValueOf(hub.Call(Fetch("pushed"))).size(), kWireValueBytesMax);
  EXPECT_THAT(hub.Call(Push(kPeerMessageBytesMax)).response,
              StatusIs(StatusCode::kResourceExhausted, HasSubstr("a request has")));
}

TEST(BackChannelTest, ServesMoreCallsThanItTakesAtOnce) {
  Hub hub;
  Edge edge(hub);
  ASSERT_OK(edge.Put("0", "0"));
  ASSERT_OK(edge.Put("1", "1"));
  ASSERT_TRUE(Eventually([&] { return hub.ReachesEdge(); }));
  std::vector<std::future<Replied>> calls;
  for (size_t i = 0; i < 2 * kBackChannelServedMax; ++i) {
    calls.push_back(Begin(hub.peers(), Fetch(std::to_string(i % 2))));
  }
  for (size_t i = 0; i < calls.size(); ++i) {
    ASSERT_EQ(ValueOf(calls[i].get()), std::to_string(i % 2));
  }
}

TEST(BackChannelTest, AnErrorIsThatOfADialledCall) {
  Hub hub;
  ServerOptions options = TestServer::DefaultOptions();
  options.calls.calls_max = 0;
  Edge edge(hub, options);
  absl::Status back;
  ASSERT_TRUE(Eventually([&] {
    back = hub.Call(Fetch("key")).response.status();
    return !absl::IsUnavailable(back);
  }));
  EXPECT_EQ(base::ReasonOf(back), base::kReasonTooBusy);
  EXPECT_EQ(back, TestServer::Call(edge.peer(), &v1::PeerService::Stub::FetchRecords,
                                   v1::FetchRecordsRequest())
                      .status());
}

TEST(BackChannelTest, SaysNothingOfARecordThatIsNotDurable) {
  Hub hub;
  Edge edge(hub);
  ASSERT_TRUE(Eventually([&] { return hub.ReachesEdge(); }));
  ASSERT_OK(edge.Put("key", "value"));  // The first write of a node syncs by itself.
  edge.disk().InjectFault(
      {.operation = storage::MemoryFileSystem::Operation::kSyncData, .lasting = true});
  EXPECT_FALSE(hub.Call(Push(1)).response.ok());
  EXPECT_TRUE(edge.failed().WaitForNotificationWithTimeout(kTestTimeout));
}

TEST(BackChannelTest, ChecksWhatACallSaysOfItself) {
  TestServer edge;
  const auto serve = [&](const BackCall& call) {
    std::promise<BackAnswer> promise;
    std::future<BackAnswer> answer = promise.get_future();
    ServeBackCall(&edge.server().peer_serving(), call, /*source=*/"",
                  [promise = std::move(promise)](ServedBackCall served) mutable {
                    promise.set_value(served.answer);
                  });
    return FromBackAnswer(KindOf<FetchRecordsRequest>(), answer.get()).status();
  };
  BackCall call = ToBackCall(Fetch("key"), {});
  EXPECT_OK(serve(call));
  call.set_cluster_name("other");
  EXPECT_THAT(serve(call), StatusIs(StatusCode::kFailedPrecondition, HasSubstr("other")));
  call.set_scope("no/scope");
  EXPECT_THAT(serve(call), StatusIs(StatusCode::kInvalidArgument, HasSubstr("slipstream-scope")));
  call.set_method("BackChannel");
  EXPECT_THAT(serve(call), StatusIs(StatusCode::kUnimplemented));
}

TEST(BackChannelTest, ACallSaysWhoMakesItInWhichScope) {
  Hub hub;
  BareStream stream(hub);
  PeerCall call = Fetch("key");
  call.scope = Scope{.cluster_id = 5, .epoch = 6, .floor = 7};
  Begin(hub.peers(), call);
  const BackCall sent = stream.Read();
  EXPECT_EQ(sent.method(), "FetchRecords");
  EXPECT_EQ(sent.node_id(), hub.server().replica().caller().node_id);
  EXPECT_EQ(sent.scope(), "5/6/7");
}

TEST(BackChannelTest, ACallEndsAtItsOwnTimeAndItsLateAnswerIsDropped) {
  Hub hub;
  BareStream stream(hub);
  std::future<Replied> brief = Begin(hub.peers(), Fetch("key", absl::Milliseconds(20)));
  const BackCall late = stream.Read();
  std::future<Replied> patient = Begin(hub.peers(), Fetch("key"));
  const BackCall timely = stream.Read();
  EXPECT_THAT(brief.get().response, StatusIs(StatusCode::kDeadlineExceeded));
  EXPECT_THAT(hub.Call(Fetch("key", absl::Milliseconds(1))).response,
              StatusIs(StatusCode::kDeadlineExceeded));
  stream.Answer(late, "late");
  stream.Answer(timely, "timely");
  EXPECT_THAT(patient.get().response, StatusIs(StatusCode::kAborted, "timely"));
}

TEST(BackChannelTest, CallsFailWhenTheirStreamBreaksOrIsReplaced) {
  Hub hub;
  BareStream older(hub);
  std::future<Replied> first = Begin(hub.peers(), Fetch("key"));
  BareStream newer(hub);
  EXPECT_THAT(first.get().response, StatusIs(StatusCode::kUnavailable, HasSubstr("another")));
  std::future<Replied> second = Begin(hub.peers(), Fetch("key"));
  newer.Read();
  newer.Break();
  EXPECT_THAT(second.get().response, StatusIs(StatusCode::kUnavailable, "connection lost"));
}

TEST(BackChannelTest, CancelsCallsToWhoIsRemoved) {
  Hub hub;
  BareStream stream(hub);
  std::future<Replied> call = Begin(hub.peers(), Fetch("key"));
  hub.peers().SetContacts({});
  EXPECT_THAT(call.get().response, StatusIs(StatusCode::kCancelled));
}

TEST(BackChannelTest, BoundsTheCallsThatWait) {
  Hub hub;
  BareStream stream(hub);
  std::future<Replied> last;
  for (size_t i = 0; i < kBackChannelCallsMax; ++i) last = Begin(hub.peers(), Fetch("key"));
  EXPECT_THAT(hub.Call(Fetch("key")).response,
              StatusIs(StatusCode::kResourceExhausted, HasSubstr("calls wait")));
  stream.Break();
  EXPECT_THAT(last.get().response, StatusIs(StatusCode::kUnavailable));
}

TEST(BackChannelTest, BoundsTheBytesThatWaitAndDrainsThoughNobodyReadsThem) {
  Hub hub;
  BareStream stream(hub);
  // Twice the bound, as gRPC takes some.
  std::vector<std::future<Replied>> calls;
  for (size_t bytes = 0; bytes < 2 * kBackChannelUnsentBytesMax; bytes += kWireValueBytesMax) {
    calls.push_back(Begin(hub.peers(), Push(kWireValueBytesMax)));
  }
  EXPECT_THAT(calls.back().get().response,
              StatusIs(StatusCode::kResourceExhausted, HasSubstr("bytes wait")));
  ASSERT_OK(hub.server().Drain());
  EXPECT_THAT(calls.front().get().response, StatusIs(StatusCode::kUnavailable));
}

TEST(BackChannelTest, TakesFewStrangersAndEveryMember) {
  Hub hub;
  std::vector<std::unique_ptr<BareStream>> strangers;
  for (gossip::NodeId node = 1; node <= kBackChannelStrangersMax + 1; ++node) {
    strangers.push_back(std::make_unique<BareStream>(hub, PeerCaller{.node_id = node}));
  }
  EXPECT_THAT(strangers.back()->AwaitEnd(), StatusIs(StatusCode::kResourceExhausted));
  EXPECT_EQ(hub.CountEnded(StatusCode::kResourceExhausted), 1u);
  Edge edge(hub);
  EXPECT_TRUE(Eventually([&] { return hub.ReachesEdge(); }));
}

TEST(BackChannelTest, RefusesAStreamOfNobodyOrOfAnotherCluster) {
  Hub hub;
  EXPECT_THAT(BareStream(hub, {}).AwaitEnd(), StatusIs(StatusCode::kInvalidArgument));
  EXPECT_THAT(BareStream(hub, {.node_id = kEdgeId, .cluster_name = "other"}).AwaitEnd(),
              StatusIs(StatusCode::kFailedPrecondition));
}

TEST(BackChannelTest, IsOpenedAgainWhenItHasEnded) {
  Hub hub;
  Edge edge(hub);
  ASSERT_TRUE(Eventually([&] { return hub.ReachesEdge(); }));
  EXPECT_THAT(BareStream(hub).AwaitEnd(), StatusIs(StatusCode::kUnavailable, HasSubstr("another")));
  EXPECT_TRUE(hub.ReachesEdge());
}

TEST(BackChannelTest, IsClosedWhenItIsNotNeeded) {
  Hub hub;
  Edge edge(hub);
  ASSERT_TRUE(Eventually([&] { return hub.ReachesEdge(); }));
  edge.client().SetContacts({{.endpoint = hub.address()}});
  EXPECT_TRUE(Eventually([&] { return !hub.ReachesEdge(); }));
}

TEST(BackChannelTest, OutlastsTheGreatestAgeOfAConnection) {
  ServerOptions options = TestServer::DefaultOptions();
  options.connection_age_max = absl::Milliseconds(100);
  Hub hub(options);
  Edge edge(hub);
  ASSERT_TRUE(Eventually([&] { return hub.ReachesEdge(); }));
  const absl::Time end = absl::Now() + 10 * options.connection_age_max;
  while (absl::Now() < end) ASSERT_OK(hub.Call(Fetch("key")).response);
}

TEST(BackChannelTest, ADrainDoesNotWaitForIt) {
  ServerOptions options = TestServer::DefaultOptions();
  options.drain_timeout = absl::Hours(1);
  Hub hub(options);
  Edge edge(hub, options);
  ASSERT_TRUE(Eventually([&] { return hub.ReachesEdge(); }));
  ASSERT_OK(edge.server().Drain());
  EXPECT_EQ(hub.Call(Fetch("key")).response.status(), DrainingError());
  EXPECT_OK(hub.server().Drain());
}

TEST(BackChannelTest, StopsWhileItServes) {
  Hub hub;
  Edge edge(hub);
  ASSERT_TRUE(Eventually([&] { return hub.ReachesEdge(); }));
  std::vector<std::future<Replied>> calls;
  for (int i = 0; i < 500; ++i) calls.push_back(Begin(hub.peers(), Push(1000)));
  calls.front().wait();
  edge.client().Stop();
  EXPECT_EQ(edge.server().peer_serving().gate->call_count(), 0u);
  for (std::future<Replied>& call : calls) {
    EXPECT_THAT(call.get().response.status().code(),
                testing::AnyOf(StatusCode::kOk, StatusCode::kUnavailable));
  }
}

class BackChannelTlsTest : public ::testing::Test {
 protected:
  struct Certified {
    Certified(TestAuthority& authority, const std::string& name)
        : directory(authority.MakeDirectory(Role::kPeer, name, {.hosts = {"127.0.0.1"}})),
          security(*TransportSecurity::OpenForNode(directory, absl::Now())) {
      options.security = security.get();
    }
    const std::string directory;
    const std::unique_ptr<TransportSecurity> security;
    ServerOptions options = TestServer::DefaultOptions();
  };

  void SetUp() override {
    ASSERT_TRUE(Eventually([&] { return hub_.ReachesEdge(); }));
  }

  TestAuthority authority_;
  Certified of_hub_{authority_, "hub"};
  Certified of_edge_{authority_, "edge"};
  Hub hub_{of_hub_.options};
  Edge edge_{hub_, of_edge_.options};
};

TEST_F(BackChannelTlsTest, IsOpenedAgainWithANewCertificate) {
  authority_.Renew(of_edge_.directory, Role::kPeer, "edge", {.hosts = {"127.0.0.1"}});
  ASSERT_THAT(of_edge_.security->Refresh(absl::Now()), IsOkAndHolds(true));
  EXPECT_TRUE(Eventually([&] { return hub_.CountEnded(StatusCode::kUnavailable) > 0; }));
  EXPECT_TRUE(Eventually([&] { return hub_.ReachesEdge(); }));
}

TEST_F(BackChannelTlsTest, ARevokedOpenerGetsNoMoreCalls) {
  authority_.Revoke(of_edge_.directory, {of_hub_.directory});
  ASSERT_OK(of_hub_.security->Refresh(absl::Now()));
  EXPECT_THAT(hub_.Call(Push(1)).response,
              StatusIs(StatusCode::kUnavailable, HasSubstr("was revoked")));
  EXPECT_EQ(edge_.server().serving().records->metrics.Read(Method::kPushRecords).operation_count,
            0u);
}

TEST_F(BackChannelTlsTest, ARevokedCallerGetsNoMoreAnswers) {
  authority_.Revoke(of_hub_.directory, {of_edge_.directory});
  ASSERT_OK(of_edge_.security->Refresh(absl::Now()));
  EXPECT_THAT(hub_.Call(Fetch("key")).response, StatusIs(StatusCode::kUnavailable));
}

}  // namespace
}  // namespace slipstream::node
