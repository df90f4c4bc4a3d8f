#include "node/peer/push_streams.h"

#include <atomic>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "grpcpp/security/server_credentials.h"
#include "grpcpp/server.h"
#include "grpcpp/server_builder.h"
#include "gtest/gtest.h"
#include "node/peer/peer_client.h"
#include "node/testing/test_server.h"
#include "node/threads/real_clock.h"
#include "node/tls/testing/test_authority.h"
#include "node/wire/wire.h"

namespace slipstream::node {
namespace {

using absl::StatusCode;
using base::testing::StatusIs;

class PushStreamsTest : public ::testing::Test {
 protected:
  void Connect(const std::string& endpoint, const TransportSecurity* security = nullptr) {
    endpoint_ = endpoint;
    client_.emplace(PeerCaller{}, security).SetContacts({{.endpoint = endpoint}});
  }

  // Pushes `count` new keys. The result is how many the peer has applied.
  std::future<absl::StatusOr<uint64_t>> Send(uint64_t count = 1,
                                             PeerCall call = {.timeout = kTestTimeout}) {
    PushRecordsRequest request{
        .stretch = {.actor = base::ActorId{1}, .after = hlc_, .through = hlc_ + count}};
    while (hlc_ < request.stretch.through) {
      ++hlc_;
      const storage::Record record{.key = absl::StrCat("key", hlc_),
                                   .value = "value",
                                   .version = {hlc_, base::ActorId{1}},
                                   .sequence = hlc_};
      request.groups.AddFrom(RecordGroups{{record}}, 0);
    }
    call.endpoint = endpoint_;
    call.request = std::move(request);
    std::promise<absl::StatusOr<uint64_t>> promise;
    auto future = promise.get_future();
    client_->Call(std::move(call), [promise = std::move(promise)](auto response, auto) mutable {
      response.ok() ? promise.set_value(std::get<PushRecordsResponse>(*response).applied_count)
                    : promise.set_value(response.status());
    });
    return future;
  }

  std::string endpoint_;
  base::Hlc hlc_ = 0;
  absl::optional<PeerClient> client_;
};

// Protobuf keeps the checksum as an unknown field, which comes first where there is no other.
v1::PushRecordsResponse EmptyResponse() {
  v1::PushRecordsResponse response;
  EXPECT_TRUE(response.ParseFromString(EncodeResponse(PushRecordsResponse())));
  return response;
}

// A peer that answers single pushes, and does with streams as it is told.
class ScriptedPeer final : public v1::PeerService::Service {
 public:
  enum class Streams { kAnswered, kIgnored, kClosed };

  explicit ScriptedPeer(Streams streams) : streams_(streams) {
    server_ = grpc::ServerBuilder()
                  .AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_)
                  .RegisterService(this)
                  .BuildAndStart();
  }
  ~ScriptedPeer() override { server_->Shutdown(gpr_inf_past(GPR_CLOCK_MONOTONIC)); }

  std::string address() const { return absl::StrCat("127.0.0.1:", port_); }

  grpc::Status PushRecords(grpc::ServerContext*, const v1::PushRecordsRequest*,
                           v1::PushRecordsResponse* response) override {
    ++single_count;
    *response = EmptyResponse();
    return grpc::Status::OK;
  }
  grpc::Status PushStream(
      grpc::ServerContext*,
      grpc::ServerReaderWriter<v1::PushRecordsResponse, v1::PushRecordsRequest>* stream) override {
    ++stream_count;
    for (v1::PushRecordsRequest request; stream->Read(&request) && streams_ != Streams::kClosed;) {
      if (streams_ == Streams::kAnswered) stream->Write(EmptyResponse());
    }
    if (stream_count == 1 && streams_ == Streams::kAnswered) first_stream_ended.Notify();
    return streams_ == Streams::kIgnored ? grpc::Status(grpc::DEADLINE_EXCEEDED, "")
                                         : grpc::Status::OK;
  }

  std::atomic<int> single_count = 0;
  std::atomic<int> stream_count = 0;
  absl::Notification first_stream_ended;

 private:
  const Streams streams_;
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

TEST_F(PushStreamsTest, EachPushGetsItsOwnAnswerAndCountsAsACall) {
  TestServer peer;
  Connect(peer.address());
  std::vector<std::future<absl::StatusOr<uint64_t>>> answers;
  for (uint64_t count = 50; count > 0; --count) answers.push_back(Send(count));
  for (uint64_t i = 0; i < 50; ++i) EXPECT_EQ(answers[i].get().value(), 50 - i);
  EXPECT_EQ(peer.server().serving().records->metrics.Read(Method::kPushRecords).operation_count,
            50u);
}

TEST_F(PushStreamsTest, PushesShareAStreamUntilItIsIdle) {
  ScriptedPeer peer(ScriptedPeer::Streams::kAnswered);
  Connect(peer.address());
  const absl::Duration end = SteadyNow() + 3 * kPushWatchPeriod;
  while (SteadyNow() < end) ASSERT_OK(Send().get());
  EXPECT_EQ(peer.stream_count, 1);
  peer.first_stream_ended.WaitForNotification();
  EXPECT_OK(Send().get());
  EXPECT_EQ(peer.stream_count, 2);
  EXPECT_EQ(peer.single_count, 0);
}

TEST_F(PushStreamsTest, APushWhoseStreamIsLostIsRepeated) {
  ScriptedPeer peer(ScriptedPeer::Streams::kClosed);
  Connect(peer.address());
  EXPECT_OK(Send().get());
  EXPECT_EQ(peer.single_count, 1);
}

TEST_F(PushStreamsTest, APushWithoutAnAnswerEndsAtItsTimeOrWhenItsPeerIsRemoved) {
  ScriptedPeer peer(ScriptedPeer::Streams::kIgnored);
  Connect(peer.address());
  EXPECT_THAT(Send(1, {.timeout = absl::Milliseconds(1)}).get(),
              StatusIs(StatusCode::kDeadlineExceeded));
  auto answer = Send();
  client_->SetContacts({});
  EXPECT_THAT(answer.get(), StatusIs(StatusCode::kCancelled));
}

TEST_F(PushStreamsTest, APushIsJudgedByItsOwnScope) {
  TestServer peer;
  Connect(peer.address());
  EXPECT_OK(Send().get());
  EXPECT_THAT(Send(1, {.timeout = kTestTimeout, .scope = Scope{.cluster_id = 5, .epoch = 6}}).get(),
              StatusIs(StatusCode::kAborted));
  EXPECT_OK(Send().get());
}

TEST_F(PushStreamsTest, APushThatIsNotDurableIsNotAcknowledged) {
  TestServer peer;
  Connect(peer.address());
  ASSERT_OK(Send().get());
  peer.disk().InjectFault(
      {.operation = storage::MemoryFileSystem::Operation::kSyncData, .lasting = true});
  EXPECT_THAT(Send().get(), StatusIs(StatusCode::kUnavailable));
}

TEST_F(PushStreamsTest, PushesAreRefusedWhileTheirLaneWaitsForADiskThatHangs) {
  TestServer peer;
  Connect(peer.address());
  ASSERT_OK(Send().get());
  absl::Notification released;
  peer.disk().set_write_hook([&released] { released.WaitForNotification(); });
  // Each refusal ends a stream. New ones come to all lanes, also to the one that waits.
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(base::ReasonOf(Send().get().status()), "DISK_HANGS");
  }
  peer.disk().set_write_hook(nullptr);
  released.Notify();
  while (!Send().get().ok()) {
  }
}

TEST_F(PushStreamsTest, ARevokedCallerIsRefusedOnAStreamThatIsOpen) {
  TestAuthority authority;
  const std::string own = authority.MakeDirectory(Role::kPeer, "n1", {.hosts = {"127.0.0.1"}});
  const std::string theirs = authority.MakeDirectory(Role::kPeer, "n2", {.hosts = {"127.0.0.1"}});
  const auto own_security = TransportSecurity::OpenForNode(own, absl::Now()).value();
  const auto their_security = TransportSecurity::OpenForNode(theirs, absl::Now()).value();
  ServerOptions options = TestServer::DefaultOptions();
  options.security = their_security.get();
  TestServer peer(options);
  Connect(peer.address(), own_security.get());
  EXPECT_OK(Send().get());
  authority.Revoke(own, {theirs});
  EXPECT_OK(their_security->Refresh(absl::Now()));
  EXPECT_THAT(Send().get(), StatusIs(StatusCode::kUnauthenticated));
  client_.reset();
}

}  // namespace
}  // namespace slipstream::node
