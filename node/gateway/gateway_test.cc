#include "node/gateway/gateway.h"

#include <atomic>
#include <cstddef>
#include <future>
#include <utility>

#include "absl/synchronization/notification.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/testing/test_server.h"

namespace slipstream::node {
namespace {

using ::testing::HasSubstr;

const HttpRequest kPut = {.method = "PUT", .path = "/v1/kv/key", .body = "value"};

HttpResponse Ask(Gateway& gateway, const HttpRequest& request) {
  const auto answer = std::make_shared<std::promise<HttpResponse>>();
  std::future<HttpResponse> answered = answer->get_future();
  gateway.Answer(request,
                 [answer](HttpResponse response) { answer->set_value(std::move(response)); });
  return answered.get();
}

TEST(GatewayTest, FollowsTheNodeFromItsStartToItsEnd) {
  Gateway gateway;
  EXPECT_EQ(Ask(gateway, kPut).status, 503);
  EXPECT_THAT(Ask(gateway, kPut).body, HasSubstr("starting"));
  {
    TestServer server;
    gateway.Attach(server.server().OpenLocalChannel(), &server.server().serving());
    EXPECT_EQ(Ask(gateway, kPut).status, 200);
    EXPECT_EQ(server.Get("key")->value(), "value");
    gateway.Detach();
  }
  EXPECT_EQ(Ask(gateway, kPut).headers["Slipstream-Reason"], "DRAINING");
}

TEST(GatewayTest, ClientsBeyondTheLimitAreToldWhenToComeBackAndOperatorsGetIn) {
  TestServer server;
  Gateway gateway;
  gateway.Attach(server.server().OpenLocalChannel(), &server.server().serving());
  absl::Notification may_end;
  std::atomic<size_t> written_count = 0;
  for (size_t i = 0; i < Gateway::kKeyCalls.calls_max; ++i) {
    gateway.Answer(kPut, [&](const HttpResponse& response) {
      if (response.status != 200) return;
      may_end.WaitForNotification();
      ++written_count;
    });
  }
  HttpResponse refused = Ask(gateway, kPut);
  EXPECT_EQ(refused.status, 429);
  EXPECT_EQ(refused.headers["Retry-After"], "1");
  const HttpRequest status = {.method = "POST",
                              .path = "/slipstream.v1.AdminService/Status",
                              .headers = {{"content-type", "application/json"}}};
  EXPECT_EQ(Ask(gateway, status).status, 200);
  may_end.Notify();
  gateway.Stop();
  EXPECT_EQ(written_count, Gateway::kKeyCalls.calls_max);
}

}  // namespace
}  // namespace slipstream::node
