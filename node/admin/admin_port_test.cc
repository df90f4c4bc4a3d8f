#include "node/admin/admin_port.h"

#include <memory>
#include <string>
#include <thread>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/types/optional.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/admin/watched_node.h"
#include "node/http/http_message.h"
#include "node/server.h"
#include "node/store/replica_store.h"
#include "node/testing/test_server.h"
#include "slipstream/v1/kv.pb.h"
#include "storage/entry.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

class AdminPortTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK_AND_ASSIGN(port_, AdminPort::Open({.host = "127.0.0.1", .port = 0}));
  }

  void Attach(TestServer& server) {
    port_->Attach({.serving = &server.server().serving(),
                   .peer_serving = &server.server().peer_serving(),
                   .security = server.server().security()},
                  server.server().OpenLocalChannel());
  }

  // Of what is answered at once.
  HttpResponse Ask(const HttpRequest& request) {
    HttpResponse answer{.status = 0};
    port_->Answer(request, [&answer](const HttpResponse& response) { answer = response; });
    return answer;
  }

  HttpResponse Get(const std::string& path, const std::string& query = "") {
    return Ask({.path = path, .query = query});
  }

  std::unique_ptr<AdminPort> port_;
};

TEST_F(AdminPortTest, FollowsTheNodeFromItsStartToItsEnd) {
  EXPECT_EQ(Get("/livez").status, 200);
  EXPECT_EQ(Get("/readyz").status, 503);
  EXPECT_THAT(Get("/readyz").body, HasSubstr("log"));
  EXPECT_THAT(Get("/metrics").body, HasSubstr("process_cpu_seconds_total"));
  {
    TestServer server;
    Attach(server);
    EXPECT_EQ(Get("/readyz").status, 200);
    EXPECT_EQ(Get("/readyz").body, "ready\n");
    EXPECT_THAT(Get("/readyz", "verbose").body,
                AllOf(HasSubstr("log"), HasSubstr("engine"), HasSubstr("clock"),
                      HasSubstr("leaving"), Not(HasSubstr("FAIL"))));
    EXPECT_THAT(Get("/metrics").body, HasSubstr("\nslipstream_ready 1\n"));
    port_->Detach();
  }
  EXPECT_EQ(Get("/livez").status, 200);
  EXPECT_EQ(Get("/readyz").status, 503);
  EXPECT_THAT(Get("/readyz").body, HasSubstr("FAIL  leaving"));
  EXPECT_EQ(Get("/metrics").status, 200);
}

TEST_F(AdminPortTest, ANodeWhoseEngineHasFailedIsNotReady) {
  TestServer server;
  Attach(server);
  server.disk().InjectFault({.operation = absl::nullopt, .lasting = true});
  ASSERT_TRUE(server.failed().WaitForNotificationWithTimeout(kTestTimeout));
  EXPECT_EQ(Get("/readyz").status, 503);
  EXPECT_THAT(Get("/readyz").body, AllOf(HasSubstr("FAIL  engine"), Not(HasSubstr("clock"))));
  EXPECT_THAT(Get("/metrics").body, HasSubstr("\nslipstream_ready 0\n"));
  port_->Detach();
}

TEST_F(AdminPortTest, ANodeWhoseDiskIsFullIsStillSentTheDeletesThatFreeIt) {
  TestServer server;
  Attach(server);
  server.disk().set_capacity_bytes(server.disk().used_bytes());
  const std::string value(1 << 20, 'x');
  for (int i = 0; server.Put(absl::StrCat("key", i), value).ok(); ++i) {
  }
  while (server.server().maintenance().space_error().ok()) std::this_thread::yield();
  EXPECT_EQ(Get("/readyz").status, 200);
  EXPECT_THAT(Get("/readyz", "verbose").body,
              HasSubstr("ok    disk     the disk of this node is full"));
  EXPECT_THAT(Get("/metrics").body, HasSubstr("\nslipstream_disk_full 1\n"));
  port_->Detach();
}

TEST_F(AdminPortTest, ThePageFollowsTheNodeFromItsStartToItsEnd) {
  EXPECT_THAT(Get("/").body, HasSubstr("<title>Slipstream</title>"));
  EXPECT_EQ(Get("/page.json").body, R"({"phase":"starting"})");
  TestServer server;
  Attach(server);
  while (Get("/page.json").body == R"({"phase":"starting"})") std::this_thread::yield();
  EXPECT_THAT(Get("/page.json").body, HasSubstr(R"("phase":"serving","problems":[])"));
  server.disk().InjectFault({.operation = absl::nullopt, .lasting = true});
  EXPECT_TRUE(server.failed().WaitForNotificationWithTimeout(kTestTimeout));
  EXPECT_THAT(Get("/page.json").body, HasSubstr("This node takes no writes any more"));
  port_->Detach();
  EXPECT_EQ(Get("/page.json").body, R"({"phase":"leaving"})");
}

TEST_F(AdminPortTest, CountsCallsByMethodAndCode) {
  TestServer server;
  Attach(server);
  ASSERT_OK(server.Put("a", "1"));
  ASSERT_OK(server.Get("a"));
  ASSERT_THAT(server.Get("b"), StatusIs(absl::StatusCode::kNotFound));
  v1::BatchWriteRequest batch;
  for (const char* key : {"c", "d", "e"}) *batch.add_operations() = PutOperation(key, "1");
  ASSERT_OK(server.BatchWrite(batch));
  const std::string metrics = Get("/metrics").body;
  const std::string kv = "{api=\"KvService\",service=\"KvService\",method=";
  EXPECT_THAT(metrics, AllOf(HasSubstr("slipstream_calls_total" + kv + "\"Put\",code=\"OK\"} 1\n"),
                             HasSubstr("slipstream_calls_total" + kv + "\"Get\",code=\"OK\"} 1\n"),
                             HasSubstr("\"Get\",code=\"NOT_FOUND\"} 1\n"),
                             HasSubstr("slipstream_operations_total" + kv + "\"BatchWrite\"} 3\n"),
                             HasSubstr("duration_seconds_count" + kv + "\"Get\"} 2\n"),
                             HasSubstr("\nslipstream_keys 4\n")));
  port_->Detach();
}

TEST_F(AdminPortTest, AFaultIsInTheMetricsAndTheStatus) {
  TestServer server;
  Attach(server);
  ReplicaStore& store = server.server().replica().store();
  const storage::Record lacking{.key = "lacking", .version = {1, base::ActorId{7}}, .sequence = 1};
  store.ledger().Raise(lacking.version);
  EXPECT_OK(store.Apply({lacking}, storage::Atomicity::kEach, absl::Now()));
  EXPECT_THAT(Get("/metrics").body, HasSubstr("\nslipstream_audit_faults_total 1\n"));
  port_->Detach();
  ASSERT_OK_AND_ASSIGN(
      const v1::StatusResponse status,
      TestServer::Call(server.admin(), &v1::AdminService::Stub::Status, v1::StatusRequest()));
  EXPECT_EQ(status.replication().fault_count(), 1);
  ASSERT_EQ(status.replication().faults_size(), 1);
  EXPECT_EQ(status.replication().faults(0).key(), "lacking");
}

TEST_F(AdminPortTest, ACallThatNoPeerAnswersCountsAsSentAlone) {
  TestServer server;
  TestServer gone(TestServer::DefaultOptions(), nullptr, /*seed=*/2);
  ASSERT_OK(gone.server().Drain());
  ServerOptions options = TestServer::DefaultOptions();
  options.replica.peers = {gone.address()};
  server.server().TakeUp(options);
  Attach(server);
  EXPECT_OK(server.Root());
  EXPECT_THAT(Get("/metrics").body,
              AllOf(ContainsRegex("slipstream_peer_call_bytes_total.direction=.sent.. [1-9]"),
                    HasSubstr("slipstream_peer_call_bytes_total{direction=\"received\"} 0\n")));
  port_->Detach();
}

TEST_F(AdminPortTest, WithoutACertificateProbesAreForAllMetricsForLoopbackAndKeysForNobody) {
  HttpRequest request;
  const auto status_of = [&](const char* path) {
    request.path = path;
    return Ask(request).status;
  };
  request.client.emplace(absl::UnauthenticatedError("it showed no certificate"));
  EXPECT_EQ(status_of("/livez"), 200);
  EXPECT_EQ(status_of("/readyz"), 503);
  for (const char* path : {"/", "/page.caller", "/metrics", "/v1/kv/key", "/livez/../metrics"}) {
    EXPECT_EQ(status_of(path), 401) << path;
  }
  request.is_from_loopback = true;
  EXPECT_EQ(status_of("/metrics"), 200);
  EXPECT_EQ(status_of("/page.caller"), 200);
  EXPECT_EQ(status_of("/v1/kv/key"), 401);
  request.is_from_loopback = false;
  request.client.emplace(Identity{.role = Role::kReader});
  EXPECT_EQ(status_of("/metrics"), 200);
}

TEST_F(AdminPortTest, ALimitedClientGetsTheStatusAndTheMetricsOnlyFromLoopback) {
  HttpRequest request;
  request.client.emplace(ParseIdentity("slipstream://c/reader/n?read=a"));
  for (const char* path : {"/page.json", "/metrics"}) {
    request.path = path;
    EXPECT_EQ(Ask(request).status, 403) << path;
  }
  request.is_from_loopback = true;
  EXPECT_EQ(Ask(request).status, 200);
}

TEST_F(AdminPortTest, ALimitedClientGetsTheKeyBrowserAndItsOwnGrants) {
  const std::string uri = "slipstream://c/reader/n?read=a";
  HttpRequest request;
  request.client.emplace(ParseIdentity(uri));
  EXPECT_EQ(Ask(request).status, 200);
  request.path = "/page.caller";
  EXPECT_EQ(Ask(request).body, uri);
}

TEST_F(AdminPortTest, MonitoringMayAskByAnyName) {
  EXPECT_EQ(Ask({.path = "/metrics", .headers = {{"host", "n1:7480"}}}).status, 200);
  EXPECT_EQ(Ask({.path = "/livez", .headers = {{"host", "n1:7480"}}}).status, 200);
  EXPECT_EQ(Ask({.path = "/readyz", .headers = {{"host", "n1:7480"}}}).status, 503);
}

TEST_F(AdminPortTest, WebPagesOfOthersMayNotUseIt) {
  for (const char* path : {"/", "/page.json", "/v1/kv/key", "/slipstream.v1.KvService/Get"}) {
    EXPECT_EQ(Ask({.path = path, .headers = {{"host", "evil.example"}}}).status, 403) << path;
  }
  const HttpRequest request{.path = "/metrics",
                            .headers = {{"host", "127.0.0.1"}, {"origin", "http://evil.example"}}};
  EXPECT_EQ(Ask(request).status, 403);
}

}  // namespace
}  // namespace slipstream::node
