// What the server takes on at once, and what comes beyond: CallGate through gRPC.

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "grpcpp/create_channel.h"
#include "grpcpp/security/credentials.h"
#include "grpcpp/support/sync_stream.h"
#include "gtest/gtest.h"
#include "node/server.h"
#include "node/sockets/endpoint.h"
#include "node/testing/test_server.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::Ge;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Lt;
using ::testing::Not;
using ::testing::UnorderedElementsAreArray;

ServerOptions WithCallLimits(const CallLimits& limits) {
  ServerOptions options = TestServer::DefaultOptions();
  options.calls = limits;
  return options;
}

void ExpectTooBusy(const absl::Status& status) {
  EXPECT_THAT(status, StatusIs(absl::StatusCode::kResourceExhausted, HasSubstr("try again")));
  EXPECT_EQ(base::ReasonOf(status), base::kReasonTooBusy);
}

// Waits until no more than `count` calls hold a ticket: a call gives its own back a moment after
// its client has the answer.
void WaitForCalls(TestServer& server, size_t count) {
  const absl::Time deadline = absl::Now() + kTestTimeout;
  while (server.server().gate().call_count() > count && absl::Now() < deadline) {
    std::this_thread::yield();
  }
  EXPECT_LE(server.server().gate().call_count(), count);
}

// A pipeline that is open: its first group is answered.
class OpenPipeline {
 public:
  explicit OpenPipeline(TestServer& server) {
    SetTestDeadline(context_);
    stream_ = server.kv().Pipeline(&context_);
    EXPECT_TRUE(stream_->Write({}));
    v1::PipelineResponse response;
    EXPECT_TRUE(stream_->Read(&response));
  }

  absl::Status Finish() {
    stream_->WritesDone();
    v1::PipelineResponse response;
    while (stream_->Read(&response)) {
    }
    return FromGrpcStatus(stream_->Finish(), context_);
  }

  auto& stream() { return *stream_; }

 private:
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientReaderWriter<v1::PipelineRequest, v1::PipelineResponse>> stream_;
};

TEST(ServerLimitsTest, CallsBeyondTheLimitAreRefusedUntilOthersEnd) {
  TestServer server(WithCallLimits({.calls_max = 2}));
  OpenPipeline first(server);
  EXPECT_OK(server.Put("k", "v"));  // The second at this moment.
  WaitForCalls(server, 1);
  OpenPipeline second(server);
  ExpectTooBusy(server.Put("k", "v").status());
  ExpectTooBusy(server.MultiGet({"k"}).status());
  EXPECT_OK(server.Root());  // Operators have room of their own.
  ExpectTooBusy(server.Scan({}).status);
  {
    grpc::ClientContext context;
    SetTestDeadline(context);
    const auto third = server.kv().Pipeline(&context);
    ExpectTooBusy(FromGrpcStatus(third->Finish(), context));
  }
  EXPECT_OK(second.Finish());
  WaitForCalls(server, 1);
  EXPECT_OK(server.Put("k", "v"));
  EXPECT_OK(first.Finish());
}

TEST(ServerLimitsTest, APipelineBeyondTheLimitTellsOfItsWritesButHoldsNoValues) {
  TestServer server(WithCallLimits({.bytes_max = 150'000}));
  ASSERT_OK(server.Put("large", std::string(100'000, 'v')));
  OpenPipeline pipeline(server);
  v1::PipelineRequest group;
  for (const auto kind :
       {v1::OPERATION_KIND_GET, v1::OPERATION_KIND_GET, v1::OPERATION_KIND_DELETE}) {
    v1::Operation& operation = *group.add_operations();
    operation.set_kind(kind);
    operation.set_key("large");
  }
  ASSERT_TRUE(pipeline.stream().Write(group));
  v1::PipelineResponse response;
  ASSERT_TRUE(pipeline.stream().Read(&response));
  EXPECT_EQ(response.results(0).reason(), base::kReasonTooBusy);
  EXPECT_EQ(response.results(1).value(), "");
  EXPECT_EQ(response.results(2).code(), 0);
  ExpectTooBusy(pipeline.Finish());
}

TEST(ServerLimitsTest, ARefusalSaysWhenToTryAgain) {
  TestServer server(WithCallLimits({.calls_max = 0}));
  grpc::ClientContext context;
  SetTestDeadline(context);
  v1::GetResponse response;
  EXPECT_EQ(server.kv().Get(&context, {}, &response).error_code(),
            grpc::StatusCode::RESOURCE_EXHAUSTED);
  const auto& trailers = context.GetServerTrailingMetadata();
  const auto delay = trailers.find("grpc-retry-pushback-ms");
  ASSERT_NE(delay, trailers.end());
  int64_t delay_ms = 0;
  ASSERT_TRUE(
      absl::SimpleAtoi(absl::string_view(delay->second.data(), delay->second.size()), &delay_ms));
  EXPECT_THAT(delay_ms, AllOf(Ge(100), Lt(200)));
}

TEST(ServerLimitsTest, AClientThatTakesNoAnswerIsLetGo) {
  ServerOptions options = TestServer::DefaultOptions();
  options.listings.idle_timeout = absl::Milliseconds(20);
  TestServer server(options);
  // More than gRPC takes in before the client asks for it.
  for (int i = 0; i < 20; ++i) ASSERT_OK(server.Put(absl::StrCat(i), std::string(1 << 20, 'v')));
  grpc::ClientContext context;
  SetTestDeadline(context);
  const auto reader = server.kv().Scan(&context, {});
  v1::ScanResponse page;
  ASSERT_TRUE(reader->Read(&page));
  WaitForCalls(server, 0);
  while (reader->Read(&page)) {
  }
  EXPECT_EQ(reader->Finish().error_code(), grpc::StatusCode::CANCELLED);
}

TEST(ServerLimitsTest, NewLimitsNeedNoRestart) {
  ServerOptions options = TestServer::DefaultOptions();
  TestServer server(options);
  OpenPipeline pipeline(server);
  options.listings.idle_timeout = absl::Milliseconds(20);
  options.calls.calls_max = 1;
  server.server().TakeUp(options);
  ExpectTooBusy(server.Put("k", "v").status());
  EXPECT_OK(pipeline.Finish());
  WaitForCalls(server, 0);
  for (int i = 0; i < 20; ++i) {
    ASSERT_OK(server.Put(absl::StrCat(i), std::string(1 << 20, 'v')));
    WaitForCalls(server, 0);
  }
  grpc::ClientContext context;
  SetTestDeadline(context);
  const auto reader = server.kv().Scan(&context, {});
  v1::ScanResponse page;
  ASSERT_TRUE(reader->Read(&page));
  WaitForCalls(server, 0);  // The hour that it had first is not waited for.
  context.TryCancel();
  reader->Finish();
}

TEST(ServerLimitsTest, AnOldConnectionGivesWayWithoutHarm) {
  ServerOptions options = TestServer::DefaultOptions();
  // The least that the daemon takes. gRPC repeats a call only once, so with much less a call on a
  // busy machine could find two connections old.
  options.connection_age_max = absl::Seconds(1);
  TestServer server(options);
  OpenPipeline pipeline(server);
  const absl::Time deadline = absl::Now() + kTestTimeout;
  for (int i = 0; i < 3; ++i) {
    ASSERT_OK(server.Put("k", "v"));
    while (server.channel()->GetState(false) == GRPC_CHANNEL_READY) {
      ASSERT_OK(server.Put("k", "v"));
      ASSERT_LT(absl::Now(), deadline);
    }
  }
  EXPECT_TRUE(pipeline.stream().Write({}));
  EXPECT_OK(pipeline.Finish());
}

TEST(ServerLimitsTest, BytesBeyondTheLimitAreRefused) {
  TestServer server(WithCallLimits({.bytes_max = 1000}));
  EXPECT_OK(server.Put("k", std::string(999, 'v')));
  WaitForCalls(server, 0);
  EXPECT_OK(server.Get("k"));
  WaitForCalls(server, 0);
  ExpectTooBusy(server.Put("k", std::string(1000, 'v')).status());
  EXPECT_EQ(server.server().gate().byte_count(), 0u);
}

TEST(ServerLimitsTest, AnswerBeyondTheBytesIsRefusedToo) {
  storage::MemoryFileSystem disk;
  {
    TestServer server(TestServer::DefaultOptions(), &disk);
    EXPECT_OK(server.Put("k", std::string(1001, 'v')));
  }
  TestServer server(WithCallLimits({.bytes_max = 1000}), &disk);
  ExpectTooBusy(server.Get("k").status());
  ExpectTooBusy(server.MultiGet({"k"}).status());
  ExpectTooBusy(server.Scan({}).status);
}

TEST(ServerLimitsTest, PipelineEndsAtTheBytesAfterItsAnswer) {
  storage::MemoryFileSystem disk;
  {
    TestServer server(TestServer::DefaultOptions(), &disk);
    EXPECT_OK(server.Put("k", std::string(1001, 'v')));
  }
  TestServer server(WithCallLimits({.bytes_max = 1000}), &disk);
  OpenPipeline pipeline(server);
  v1::PipelineRequest group;
  *group.add_operations() = GetOperation("k");
  ASSERT_TRUE(pipeline.stream().Write(group));
  v1::PipelineResponse response;
  // The group has been run: its answer is sent, but nothing more is read.
  EXPECT_TRUE(pipeline.stream().Read(&response));
  ExpectTooBusy(pipeline.Finish());
  WaitForCalls(server, 0);
  EXPECT_EQ(server.server().gate().byte_count(), 0u);
}

TEST(ServerLimitsTest, CallsThatWaitForAWorkerAreBounded) {
  ServerOptions options = TestServer::DefaultOptions();
  options.workers.queued_tasks_max = 0;
  options.readers.queued_tasks_max = 0;
  TestServer server(options);
  ExpectTooBusy(server.MultiGet({"k"}).status());
  ExpectTooBusy(server.Scan({}).status);
  // Once the log has a segment, a put needs no worker.
  ASSERT_OK(
      server.server().replica().Write({{.key = "first"}}, storage::Atomicity::kEach, absl::Now()));
  EXPECT_OK(server.Put("k", "v"));
}

TEST(ServerLimitsTest, MaintenanceKnowsWhetherTheDiskIsFull) {
  ServerOptions options = TestServer::DefaultOptions();
  options.replica.storage.compression = storage::Compression::kNone;
  options.maintenance.period = absl::Milliseconds(1);
  options.maintenance.retry_period_max = absl::Milliseconds(5);
  TestServer server(options);
  const Maintenance& maintenance = server.server().maintenance();
  EXPECT_OK(maintenance.space_error());
  server.disk().set_capacity_bytes(server.disk().used_bytes());
  const std::string value(512 << 10, 'v');
  for (int i = 0; server.Put(absl::StrCat(i), value).ok(); ++i) ASSERT_LT(i, 1000);
  const absl::Time deadline = absl::Now() + kTestTimeout;
  while (maintenance.space_error().ok() && absl::Now() < deadline) std::this_thread::yield();
  EXPECT_THAT(maintenance.space_error(), StatusIs(absl::StatusCode::kResourceExhausted));
  server.disk().set_capacity_bytes(std::numeric_limits<uint64_t>::max());
  while (!maintenance.space_error().ok() && absl::Now() < deadline) std::this_thread::yield();
  EXPECT_OK(maintenance.space_error());
}

TEST(ServerLimitsTest, MessagesAreAsLongAsTheOptionAllows) {
  ServerOptions options = TestServer::DefaultOptions();
  options.message_bytes_max = kReceiveBytesMax + 1000;
  TestServer server(options);
  // This one arrives, so that the limit on values can refuse it.
  EXPECT_EQ(base::ReasonOf(server.Put("k", std::string(kReceiveBytesMax, 'v')).status()),
            base::kReasonValueSize);
  EXPECT_THAT(server.Put("k", std::string(options.message_bytes_max, 'v')),
              StatusIs(absl::StatusCode::kResourceExhausted, HasSubstr("larger than max")));
}

TEST(ServerLimitsTest, AConnectionThatSaysNothingIsClosed) {
  ServerOptions options = TestServer::DefaultOptions();
  const absl::Duration patience = options.handshake_time_max / 2;
  options.handshake_time_max = absl::Milliseconds(50);
  TestServer server(options);
  ASSERT_OK_AND_ASSIGN(const std::vector<SocketAddress> addresses,
                       Resolve(server.server().endpoint()));
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const absl::Cleanup closer = [fd] { close(fd); };
  ASSERT_EQ(
      connect(fd, reinterpret_cast<const sockaddr*>(&addresses[0].storage), addresses[0].length),
      0);
  pollfd closed{.fd = fd, .events = POLLRDHUP, .revents = 0};
  EXPECT_EQ(poll(&closed, 1, static_cast<int>(absl::ToInt64Milliseconds(patience))), 1);
}

TEST(ServerLimitsTest, MetadataIsBounded) {
  TestServer server;
  grpc::ClientContext context;
  SetTestDeadline(context);
  context.AddMetadata("too-long", std::string(ServerOptions().metadata_bytes_max, 'm'));
  v1::PutRequest request;
  request.set_key("k");
  v1::PutResponse response;
  EXPECT_EQ(server.kv().Put(&context, request, &response).error_code(),
            grpc::StatusCode::RESOURCE_EXHAUSTED);
  // The server may have closed the connection; the client's next one is as good as any.
  const absl::Time deadline = absl::Now() + kTestTimeout;
  while (!server.Put("k", "v").ok()) ASSERT_LT(absl::Now(), deadline);
}

// Scans as a client whose limits are gRPC's own; appends the keys that came to `keys`, and returns
// where to go on.
struct PartOfScan {
  absl::Status status;
  std::string token;
};
PartOfScan ScanWithDefaults(TestServer& server, const v1::ScanRequest& request,
                            std::vector<std::string>& keys) {
  const auto kv = v1::KvService::NewStub(
      grpc::CreateChannel(server.address(), grpc::InsecureChannelCredentials()));
  grpc::ClientContext context;
  SetTestDeadline(context);
  const auto reader = kv->Scan(&context, request);
  PartOfScan part{.token = request.page_token()};
  v1::ScanResponse page;
  while (reader->Read(&page)) {
    for (const v1::ScanResponse::Item& item : page.items()) keys.push_back(item.key());
    part.token = page.next_page_token();
  }
  part.status = FromGrpcStatus(reader->Finish(), context);
  return part;
}

TEST(ServerLimitsTest, AScanGoesOnBehindAValueThatTheClientCannotTake) {
  ServerOptions options = TestServer::DefaultOptions();
  options.replica.storage.segment_bytes = 32 << 20;
  options.replica.storage.limits.value_bytes_max = kClientReceiveBytesDefault;
  options.replica.storage.limits.batch_bytes_max = kClientReceiveBytesDefault + 4096;
  TestServer server(options);
  std::vector<std::string> all = {"large"};
  ASSERT_OK(server.Put("large", std::string(kClientReceiveBytesDefault, 'v')));
  for (int i = 0; i < 20; ++i) {
    all.push_back(absl::StrCat("key", i));
    ASSERT_OK(server.Put(all.back(), "v"));
  }

  std::vector<std::string> keys;
  v1::ScanRequest request;
  PartOfScan part = ScanWithDefaults(server, request, keys);
  EXPECT_THAT(part.status, StatusIs(absl::StatusCode::kResourceExhausted));
  EXPECT_THAT(keys, AllOf(Not(IsEmpty()), Not(Contains("large"))));
  request.set_page_token(part.token);
  request.set_keys_only(true);
  request.set_page_size(1);
  part = ScanWithDefaults(server, request, keys);
  EXPECT_EQ(keys.back(), "large");
  ASSERT_FALSE(part.token.empty());
  request.Clear();
  request.set_page_token(part.token);
  EXPECT_OK(ScanWithDefaults(server, request, keys).status);
  EXPECT_THAT(keys, UnorderedElementsAreArray(all));
}

}  // namespace
}  // namespace slipstream::node
