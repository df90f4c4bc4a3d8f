// Watchers that take nothing for long, through gRPC.

#include <cstddef>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "grpcpp/create_channel.h"
#include "grpcpp/support/channel_arguments.h"
#include "gtest/gtest.h"
#include "node/server.h"
#include "node/testing/test_server.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::node {
namespace {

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

}  // namespace
}  // namespace slipstream::node
