// Watchers through gRPC: those that take nothing for long, and those that ask for expiry.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "grpcpp/create_channel.h"
#include "grpcpp/support/channel_arguments.h"
#include "gtest/gtest.h"
#include "node/rpc/grpc_status.h"
#include "node/server.h"
#include "node/testing/test_server.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {
namespace {

using testing::ElementsAre;
using testing::UnorderedElementsAre;

constexpr size_t kKeyCount = 8;
// A response holds one.
constexpr size_t kValueBytes = 900 << 10;

class ServerWatchTest : public testing::Test {
 protected:
  // Leaves the present state unread until another watcher has had signs of life for twice as long
  // as a watcher may stall. Returns how many keys it gets after that.
  size_t CountAfterStall(size_t watch_bytes_max) {
    ServerOptions options = TestServer::DefaultOptions();
    options.watch_progress_interval = absl::Milliseconds(100);
    options.watch_stall_max = 10 * options.watch_progress_interval;
    options.watch_bytes_max = watch_bytes_max;
    TestServer node(options);
    for (size_t index = 0; index < kKeyCount; ++index) {
      EXPECT_OK(node.Put(absl::StrCat(index), std::string(kValueBytes, 'v')));
    }
    // Else gRPC would take megabytes on the client's behalf.
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);
    const auto kv = v1::KvService::NewStub(
        grpc::CreateCustomChannel(node.address(), grpc::InsecureChannelCredentials(), arguments));
    grpc::ClientContext context;
    SetTestDeadline(context);
    v1::WatchRequest request;
    request.set_present(true);
    const auto slow = kv->Watch(&context, request);
    v1::WatchResponse response;
    EXPECT_TRUE(slow->Read(&response));
    size_t count = response.events_size();
    AwaitSignsOfLife(node, 20);
    while (count < kKeyCount && slow->Read(&response)) count += response.events_size();
    context.TryCancel();
    return count;
  }

  static void AwaitSignsOfLife(TestServer& node, int count) {
    grpc::ClientContext context;
    SetTestDeadline(context);
    const auto idle = node.kv().Watch(&context, v1::WatchRequest());
    for (v1::WatchResponse response; count > 0; --count) EXPECT_TRUE(idle->Read(&response));
    context.TryCancel();
  }
};

TEST_F(ServerWatchTest, AStalledWatcherStaysWhileThereIsRoom) {
  EXPECT_EQ(CountAfterStall(/*watch_bytes_max=*/3 * kValueBytes), kKeyCount);
}

TEST_F(ServerWatchTest, AStalledWatcherIsCutOffWhenHalfOfTheRoomIsTaken) {
  EXPECT_LT(CountAfterStall(/*watch_bytes_max=*/3 * kValueBytes / 2), kKeyCount);
}

// Signs of life are so rare that only the timer can bring an expiry.
class ServerWatchExpiryTest : public testing::Test {
 protected:
  // One call of Watch.
  struct Call {
    Call(TestServer& node, const v1::WatchRequest& request) {
      SetTestDeadline(context);
      reader = node.kv().Watch(&context, request);
    }
    ~Call() { context.TryCancel(); }

    // Returns the next events, as "key", "key deleted" or "key deleted expired".
    std::vector<std::string> ReadEvents() {
      std::vector<std::string> events;
      while (events.empty() && reader->Read(&response)) {
        for (const v1::WatchResponse::Event& event : response.events()) {
          events.push_back(absl::StrCat(event.key(), event.deleted() ? " deleted" : "",
                                        event.expired() ? " expired" : ""));
        }
      }
      return events;
    }

    grpc::ClientContext context;
    std::unique_ptr<grpc::ClientReader<v1::WatchResponse>> reader;
    v1::WatchResponse response;
  };

  static ServerOptions Options() {
    ServerOptions options = TestServer::DefaultOptions();
    options.watch_progress_interval = 2 * kTestTimeout;
    options.watch_bytes_max = 128 << 10;
    return options;
  }

  static v1::WatchRequest Asking(const std::string& token = "") {
    v1::WatchRequest request;
    request.set_expiry(true);
    request.set_token(token);
    return request;
  }

  void Put(const std::string& key, int64_t ttl_seconds) {
    v1::PutRequest request;
    request.set_key(key);
    request.mutable_ttl()->set_seconds(ttl_seconds);
    ASSERT_OK(TestServer::Call(node_.kv(), &v1::KvService::Stub::Put, request));
  }

  TestServer node_{Options()};
};

TEST_F(ServerWatchExpiryTest, OnlyWhoAsksHearsOfExpiry) {
  Call asking(node_, Asking());
  Call plain(node_, {});
  ASSERT_TRUE(asking.reader->Read(&asking.response));
  ASSERT_TRUE(plain.reader->Read(&plain.response));
  EXPECT_TRUE(asking.response.expiry());
  EXPECT_FALSE(plain.response.expiry());
  const std::string token = asking.response.token();
  Put("late", 3600);
  EXPECT_THAT(asking.ReadEvents(), ElementsAre("late"));
  EXPECT_THAT(plain.ReadEvents(), ElementsAre("late"));
  Put("soon", 1);
  EXPECT_EQ(plain.ReadEvents().size(), 1);
  // On a slow machine it has expired before it is sent.
  std::vector<std::string> events = asking.ReadEvents();
  if (events == std::vector<std::string>{"soon"}) events = asking.ReadEvents();
  EXPECT_THAT(events, ElementsAre("soon deleted expired"));
  ASSERT_OK(node_.Delete("late"));
  EXPECT_THAT(asking.ReadEvents(), ElementsAre("late deleted"));
  EXPECT_THAT(plain.ReadEvents(), ElementsAre("late deleted"));
  EXPECT_THAT(Call(node_, Asking(token)).ReadEvents(),
              UnorderedElementsAre("late deleted", "soon deleted expired"));
}

TEST_F(ServerWatchExpiryTest, KeysThatWouldTakeHalfOfTheRoomEndTheWatch) {
  for (int index = 0; index < 20; ++index) Put(absl::StrCat(index, std::string(4000, 'k')), 3600);
  Call call(node_, Asking());
  ASSERT_FALSE(call.reader->Read(&call.response));
  EXPECT_EQ(base::ReasonOf(FromGrpcStatus(call.reader->Finish(), call.context)),
            base::kReasonTooBusy);
}

}  // namespace
}  // namespace slipstream::node
