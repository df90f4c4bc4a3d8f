// List, Count and DeleteRange through gRPC, with the engine's index of keys and without it.

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/random.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "grpcpp/client_context.h"
#include "grpcpp/support/sync_stream.h"
#include "gtest/gtest.h"
#include "node/replica/replica.h"
#include "node/server.h"
#include "node/testing/test_server.h"
#include "node/threads/real_clock.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "slipstream/v1/kv.pb.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/io/memory_file_system.h"

namespace slipstream::node {
namespace {

using base::testing::StatusIs;
using storage::MemoryFileSystem;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::Ge;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Le;
using ::testing::SizeIs;

// A stream that was read to its end.
template <typename Response>
struct Answers {
  std::vector<Response> responses;
  absl::Status status;
};

template <typename Request, typename Response>
Answers<Response> ReadAll(TestServer& server,
                          std::unique_ptr<grpc::ClientReader<Response>> (
                              v1::KvService::Stub::*method)(grpc::ClientContext*, const Request&),
                          const Request& request) {
  grpc::ClientContext context;
  SetTestDeadline(context);
  const auto reader = (server.kv().*method)(&context, request);
  Answers<Response> answers;
  Response response;
  while (reader->Read(&response)) answers.responses.push_back(response);
  answers.status = FromGrpcStatus(reader->Finish(), context);
  return answers;
}

Answers<v1::ListResponse> List(TestServer& server, const v1::ListRequest& request) {
  return ReadAll(server, &v1::KvService::Stub::List, request);
}

Answers<v1::DeleteRangeResponse> DeletePrefix(TestServer& server, absl::string_view prefix) {
  v1::DeleteRangeRequest request;
  request.mutable_range()->set_prefix(std::string(prefix));
  return ReadAll(server, &v1::KvService::Stub::DeleteRange, request);
}

absl::StatusOr<uint64_t> Count(TestServer& server, absl::string_view prefix) {
  v1::CountRequest request;
  request.mutable_range()->set_prefix(std::string(prefix));
  const absl::StatusOr<v1::CountResponse> response =
      TestServer::Call(server.kv(), &v1::KvService::Stub::Count, request);
  if (!response.ok()) return response.status();
  return response->count();
}

std::vector<std::string> Keys(const Answers<v1::ListResponse>& answers) {
  std::vector<std::string> keys;
  for (const v1::ListResponse& response : answers.responses) {
    for (const v1::ScanResponse::Item& item : response.items()) keys.push_back(item.key());
  }
  return keys;
}

// Puts `count` keys that begin with `prefix`.
void PutMany(TestServer& server, absl::string_view prefix, int count) {
  v1::BatchWriteRequest batch;
  for (int i = 0; i < count; ++i) {
    *batch.add_operations() = PutOperation(absl::StrCat(prefix, i), "value");
    if (batch.operations_size() < 1000 && i + 1 < count) continue;
    ASSERT_OK(server.BatchWrite(batch));
    batch.Clear();
  }
}

ServerOptions Options(bool key_index) {
  ServerOptions options = TestServer::DefaultOptions();
  options.replica.storage.key_index = key_index;
  return options;
}

// The parameter: whether the node has an index of keys.
class ServerListTest : public ::testing::TestWithParam<bool> {
 protected:
  void Fill(TestServer& server) {
    for (const char* key : {"user:2", "config", "user:1", "zoo", "user:17", "user;"}) {
      ASSERT_OK(server.Put(key, absl::StrCat("value of ", key)));
    }
  }

  TestServer server_{Options(GetParam())};
};

INSTANTIATE_TEST_SUITE_P(KeyIndex, ServerListTest, ::testing::Bool());

TEST_P(ServerListTest, ListsARangeInByteOrderAndInReverse) {
  Fill(server_);
  v1::ListRequest request;
  EXPECT_THAT(Keys(List(server_, request)),
              ElementsAre("config", "user:1", "user:17", "user:2", "user;", "zoo"));
  request.mutable_range()->set_prefix("user:");
  const Answers<v1::ListResponse> answers = List(server_, request);
  EXPECT_OK(answers.status);
  EXPECT_THAT(Keys(answers), ElementsAre("user:1", "user:17", "user:2"));
  EXPECT_EQ(answers.responses.back().next_page_token(), "");
  request.set_reverse(true);
  EXPECT_THAT(Keys(List(server_, request)), ElementsAre("user:2", "user:17", "user:1"));
  request.mutable_range()->set_from("user:17");
  request.mutable_range()->set_to("user:2");
  EXPECT_THAT(Keys(List(server_, request)), ElementsAre("user:17"));
}

TEST_P(ServerListTest, SaysOfEachKeyWhatIsAskedFor) {
  v1::PutRequest put;
  put.set_key("key");
  put.set_value("value");
  put.mutable_ttl()->set_seconds(3600);
  ASSERT_OK(TestServer::Call(server_.kv(), &v1::KvService::Stub::Put, put));
  ASSERT_OK_AND_ASSIGN(const v1::GetResponse got, server_.Get("key"));
  v1::ScanResponse::Item expected;
  expected.set_key("key");
  v1::ListRequest request;
  const auto item = [&] { return List(server_, request).responses.at(0).items(0).DebugString(); };
  request.set_detail(v1::LIST_DETAIL_KEYS);
  EXPECT_EQ(item(), expected.DebugString());
  *expected.mutable_version() = got.version();
  expected.set_expires_at_ms(got.expires_at_ms());
  request.set_detail(v1::LIST_DETAIL_VERSIONS);
  EXPECT_EQ(item(), expected.DebugString());
  expected.set_value("value");
  for (const auto detail : {v1::LIST_DETAIL_VALUES, v1::LIST_DETAIL_UNSPECIFIED}) {
    request.set_detail(detail);
    EXPECT_EQ(item(), expected.DebugString());
  }
}

TEST_P(ServerListTest, OfNothingIsOneEmptyCompleteAnswer) {
  const Answers<v1::ListResponse> answers = List(server_, {});
  EXPECT_OK(answers.status);
  ASSERT_THAT(answers.responses, SizeIs(1));
  v1::ListResponse response = answers.responses[0];
  EXPECT_NE(response.token(), "");
  response.clear_token();
  EXPECT_EQ(response.ByteSizeLong(), 0u);
}

TEST_P(ServerListTest, GoesOnAtATokenOnAnyNode) {
  TestServer other(Options(!GetParam()), nullptr, /*seed=*/2);
  Fill(server_);
  Fill(other);
  for (const bool reverse : {false, true}) {
    v1::ListRequest request;
    request.set_reverse(reverse);
    const std::vector<std::string> expected = Keys(List(server_, request));
    request.set_limit(2);
    std::vector<std::string> keys;
    for (int call = 0; call == 0 || !request.page_token().empty(); ++call) {
      const Answers<v1::ListResponse> answers = List(call % 2 == 0 ? server_ : other, request);
      ASSERT_OK(answers.status);
      const std::vector<std::string> part = Keys(answers);
      EXPECT_LE(part.size(), 2u);
      keys.insert(keys.end(), part.begin(), part.end());
      request.set_page_token(answers.responses.back().next_page_token());
    }
    EXPECT_EQ(keys, expected);
  }
}

TEST_P(ServerListTest, CutsItsAnswersAndGoesOn) {
  PutMany(server_, "key", 2500);
  v1::ListRequest request;
  request.set_detail(v1::LIST_DETAIL_KEYS);
  const Answers<v1::ListResponse> many = List(server_, request);
  EXPECT_THAT(Keys(many), SizeIs(2500));
  for (const v1::ListResponse& response : many.responses) EXPECT_LE(response.items_size(), 1000);

  for (int i = 0; i < 5; ++i) {
    ASSERT_OK(server_.Put(absl::StrCat("large", i), std::string(512 << 10, 'v')));
  }
  request.mutable_range()->set_prefix("large");
  request.set_detail(v1::LIST_DETAIL_VALUES);
  const Answers<v1::ListResponse> large = List(server_, request);
  EXPECT_THAT(Keys(large), SizeIs(5));
  for (const v1::ListResponse& response : large.responses) {
    EXPECT_LE(response.ByteSizeLong(), (size_t{1} << 20) + 1024);
  }
}

TEST_P(ServerListTest, CountsARange) {
  Fill(server_);
  EXPECT_EQ(*Count(server_, ""), 6u);
  EXPECT_EQ(*Count(server_, "user:"), 3u);
  EXPECT_EQ(*Count(server_, "nobody"), 0u);
}

TEST_P(ServerListTest, DeletesARangeSomeKeysAtATime) {
  PutMany(server_, "old/", 2500);
  Fill(server_);
  const Answers<v1::DeleteRangeResponse> answers = DeletePrefix(server_, "old/");
  EXPECT_OK(answers.status);
  uint64_t deleted_count = 0;
  for (const v1::DeleteRangeResponse& response : answers.responses) {
    EXPECT_THAT(response.deleted_count(), AllOf(Ge(deleted_count), Le(deleted_count + 1000)));
    deleted_count = response.deleted_count();
  }
  EXPECT_EQ(deleted_count, 2500u);
  EXPECT_EQ(*Count(server_, ""), 6u);
  EXPECT_THAT(server_.Get("old/7"), StatusIs(absl::StatusCode::kNotFound));
  const Answers<v1::DeleteRangeResponse> again = DeletePrefix(server_, "old/");
  EXPECT_OK(again.status);
  EXPECT_EQ(again.responses.back().deleted_count(), 0u);
}

// A search would answer after each step, and takes more than one for so many keys.
TEST_P(ServerListTest, SearchesNothingToDeleteARangeThatCanHoldNoKey) {
  PutMany(server_, "key", 2500);
  v1::DeleteRangeRequest request;
  request.mutable_range()->set_from("key1");
  request.mutable_range()->set_to("key1");
  const Answers<v1::DeleteRangeResponse> answers =
      ReadAll(server_, &v1::KvService::Stub::DeleteRange, request);
  EXPECT_OK(answers.status);
  ASSERT_THAT(answers.responses, SizeIs(1));
  EXPECT_EQ(answers.responses[0].deleted_count(), 0u);
  EXPECT_EQ(*Count(server_, ""), 2500u);
}

TEST_P(ServerListTest, RefusesWhatMakesNoSense) {
  v1::ListRequest list;
  list.mutable_range()->set_from("b");
  list.mutable_range()->set_to("a");
  v1::CountRequest count;
  *count.mutable_range() = list.range();
  for (const absl::Status& status :
       {List(server_, list).status, DeletePrefix(server_, "").status,
        TestServer::Call(server_.kv(), &v1::KvService::Stub::Count, count).status()}) {
    EXPECT_THAT(status, StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("range")));
    EXPECT_EQ(base::ReasonOf(status), base::kReasonMessageInvalid);
  }
}

TEST_P(ServerListTest, ASlowClientCostsOneAnswer) {
  for (int i = 0; i < 40; ++i) {
    ASSERT_OK(server_.Put(absl::StrCat("key", i), std::string(512 << 10, 'v')));
  }
  grpc::ClientContext context;
  SetTestDeadline(context);
  const auto reader = server_.kv().List(&context, {});
  v1::ListResponse response;
  std::vector<std::string> keys;
  const auto read = [&] {
    if (!reader->Read(&response)) return false;
    for (const v1::ScanResponse::Item& item : response.items()) keys.push_back(item.key());
    return true;
  };
  while (keys.empty()) ASSERT_TRUE(read());
  // Time for the server to do what it must not: each of these is a round trip.
  for (int i = 0; i < 200; ++i)
    ASSERT_THAT(server_.Get("nobody"), StatusIs(absl::StatusCode::kNotFound));
  EXPECT_LE(server_.server().gate().byte_count(), (size_t{1} << 20) + 4096);
  while (read()) {
  }
  EXPECT_TRUE(reader->Finish().ok());
  EXPECT_THAT(keys, SizeIs(40));
}

TEST_P(ServerListTest, EndsWhenTheClientIsGone) {
  for (int i = 0; i < 20; ++i) {
    ASSERT_OK(server_.Put(absl::StrCat("key", i), std::string(512 << 10, 'v')));
  }
  {
    grpc::ClientContext context;
    SetTestDeadline(context);
    const auto reader = server_.kv().List(&context, {});
    v1::ListResponse response;
    ASSERT_TRUE(reader->Read(&response));
    context.TryCancel();
    while (reader->Read(&response)) {
    }
    EXPECT_EQ(reader->Finish().error_code(), grpc::StatusCode::CANCELLED);
  }
  EXPECT_OK(server_.server().Drain());
  EXPECT_EQ(server_.server().gate().call_count(), 0u);
  EXPECT_EQ(server_.server().gate().byte_count(), 0u);
}

// So that nobody else reads or syncs.
ServerOptions WithoutMaintenance(bool key_index) {
  ServerOptions options = Options(key_index);
  options.maintenance.period = absl::Hours(1);
  return options;
}

TEST(ServerCountTest, StopsWhenTheClientIsGone) {
  TestServer server(WithoutMaintenance(/*key_index=*/false));
  constexpr int kKeys = 20'000;
  PutMany(server, "key", kKeys);
  absl::Notification counting;
  absl::Notification may_go_on;
  std::atomic<bool> is_first_read = true;
  server.disk().set_read_hook([&] {
    if (!is_first_read.exchange(false)) return;
    counting.Notify();
    may_go_on.WaitForNotification();
  });
  grpc::ClientContext context;
  SetTestDeadline(context);
  std::thread client([&] {
    v1::CountResponse response;
    EXPECT_EQ(server.kv().Count(&context, {}, &response).error_code(), grpc::StatusCode::CANCELLED);
  });
  counting.WaitForNotification();
  context.TryCancel();
  client.join();
  // On the same connection: they come behind the news that the client is gone.
  for (int i = 0; i < 200; ++i) {
    ASSERT_THAT(server.Get("nobody"), StatusIs(absl::StatusCode::kNotFound));
  }
  may_go_on.Notify();
  const absl::Duration deadline = SteadyNow() + kTestTimeout;
  while (server.server().gate().call_count() > 0 && SteadyNow() < deadline) {
    std::this_thread::yield();
  }
  EXPECT_EQ(server.server().gate().call_count(), 0u);
  EXPECT_LT(server.disk().call_count(MemoryFileSystem::Operation::kRead), kKeys / 2);
}

TEST(ServerDeleteRangeTest, SaysNothingOfDeletesThatAreNotDurable) {
  TestServer server(WithoutMaintenance(/*key_index=*/true));
  ASSERT_OK(server.Put("key", "value"));
  server.disk().InjectFault({.operation = MemoryFileSystem::Operation::kSyncData, .lasting = true});
  const Answers<v1::DeleteRangeResponse> answers = DeletePrefix(server, "key");
  EXPECT_THAT(answers.responses, IsEmpty());
  EXPECT_EQ(base::ReasonOf(answers.status), base::kReasonEngineFailed);
  // Nor do others tell what is gone in memory alone.
  EXPECT_EQ(base::ReasonOf(Count(server, "").status()), base::kReasonEngineFailed);
  EXPECT_EQ(base::ReasonOf(List(server, {}).status), base::kReasonEngineFailed);
}

TEST(ServerDeleteRangeTest, IsRefusedWhereTheClockMaySignNothing) {
  MemoryFileSystem disk;
  ServerOptions options = TestServer::DefaultOptions();
  {
    // A life in which the clock was far ahead.
    base::Random rng(3);
    ASSERT_OK_AND_ASSIGN(const std::unique_ptr<Replica> replica,
                         Replica::Open(&disk, options.data_directory, options.replica, &rng));
    ASSERT_OK(replica->Write({{.key = "key", .value = "value"}}, storage::Atomicity::kEach,
                             WallNow() + absl::Hours(8)));
    ASSERT_OK(replica->engine().Close());
  }
  TestServer peer(TestServer::DefaultOptions(), nullptr, /*seed=*/2);
  options.replica.peers = {peer.address()};
  TestServer server(options, &disk);
  for (const char* prefix : {"key", "nobody"}) {
    const Answers<v1::DeleteRangeResponse> answers = DeletePrefix(server, prefix);
    EXPECT_THAT(answers.status, StatusIs(absl::StatusCode::kUnavailable));
    EXPECT_EQ(base::ReasonOf(answers.status), base::kReasonClockWrong);
  }
  EXPECT_OK(server.Get("key"));
}

TEST(ServerListLimitsTest, CallsBeyondTheLimitAreRefused) {
  ServerOptions options = TestServer::DefaultOptions();
  options.calls.calls_max = 0;
  TestServer server(options);
  for (const absl::Status& status :
       {List(server, {}).status, Count(server, "").status(), DeletePrefix(server, "key").status}) {
    EXPECT_THAT(status, StatusIs(absl::StatusCode::kResourceExhausted));
    EXPECT_EQ(base::ReasonOf(status), base::kReasonTooBusy);
  }
}

}  // namespace
}  // namespace slipstream::node
