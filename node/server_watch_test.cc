// Watchers through gRPC: those that take nothing for long, those that ask for expiry, and those
// whose keys change.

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
#include "gossip/marks/level.h"
#include "gossip/marks/token.h"
#include "grpcpp/create_channel.h"
#include "grpcpp/support/channel_arguments.h"
#include "gtest/gtest.h"
#include "node/rpc/grpc_status.h"
#include "node/server.h"
#include "node/service/range_mark.h"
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

class ServerWatchTokenTest : public ServerWatchExpiryTest {
 protected:
  ServerWatchTokenTest() {
    EXPECT_OK(node_.Put("app/db/host", "v"));
    EXPECT_OK(node_.Put("app/web/port", "v"));
  }

  static v1::WatchRequest Of(const std::string& prefix, const std::string& token = "") {
    v1::WatchRequest request;
    request.mutable_range()->set_prefix(prefix);
    request.set_token(token);
    return request;
  }

  static std::string FirstToken(TestServer& node, const std::string& prefix) {
    Call call(node, Of(prefix));
    EXPECT_TRUE(call.reader->Read(&call.response));
    return call.response.token();
  }
};

TEST_F(ServerWatchTokenTest, ATokenOfOtherKeysIsRefusedByName) {
  Call call(node_, Of("app/", FirstToken(node_, "app/web/")));
  ASSERT_FALSE(call.reader->Read(&call.response));
  const absl::Status refusal = FromGrpcStatus(call.reader->Finish(), call.context);
  EXPECT_EQ(base::ReasonOf(refusal), gossip::kReasonTokenTooOld);
  EXPECT_THAT(std::string(refusal.message()), testing::HasSubstr("a watch of other keys"));
}

TEST_F(ServerWatchTokenTest, AWatchThatMayStartsOverFromATokenOfOtherKeys) {
  v1::WatchRequest request = Of("app/", FirstToken(node_, "app/web/"));
  request.set_may_start_over(true);
  Call call(node_, request);
  ASSERT_TRUE(call.reader->Read(&call.response));
  EXPECT_TRUE(call.response.starts_over());
  EXPECT_EQ(call.response.events_size(), 2);
}

TEST_F(ServerWatchTokenTest, ANarrowerWatchGoesOnFromTheToken) {
  const std::string token = FirstToken(node_, "app/");
  ASSERT_OK(node_.Put("app/web/name", "v"));
  EXPECT_THAT(Call(node_, Of("app/web/", token)).ReadEvents(), ElementsAre("app/web/name"));
}

TEST_F(ServerWatchTokenTest, ATokenThatNamesNoKeysResumesAnyWatch) {
  ASSERT_OK_AND_ASSIGN(const v1::GetResponse read, node_.Get("app/web/port"));
  ASSERT_OK(node_.Put("app/web/name", "v"));
  EXPECT_THAT(Call(node_, Of("app/", read.token())).ReadEvents(), ElementsAre("app/web/name"));
}

TEST_F(ServerWatchTokenTest, OtherCallsTakeTheTokenOfAWatch) {
  v1::GetRequest request;
  request.set_key("app/db/host");
  request.set_token(FirstToken(node_, "app/web/"));
  EXPECT_OK(TestServer::Call(node_.kv(), &v1::KvService::Stub::Get, request));
}

TEST_F(ServerWatchTokenTest, TokensNameTheirKeysBeforeThereIsAnEpoch) {
  ServerOptions options = Options();
  // That peer has other members, so the two never found an epoch.
  options.replica.peers = {node_.address()};
  TestServer member(options, /*disk=*/nullptr, /*seed=*/2);
  ASSERT_OK_AND_ASSIGN(const gossip::Token token, gossip::ParseToken(FirstToken(member, "app/")));
  EXPECT_NE(token.Of(kRangeActor), 0);
}

}  // namespace
}  // namespace slipstream::node
