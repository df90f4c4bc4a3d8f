#include "node/peer/peer_client.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/key_id.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "grpcpp/generic/async_generic_service.h"
#include "grpcpp/security/credentials.h"
#include "grpcpp/security/server_credentials.h"
#include "grpcpp/server.h"
#include "grpcpp/server_builder.h"
#include "grpcpp/server_posix.h"
#include "gtest/gtest.h"
#include "node/messages/peer_messages.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/grpc_status.h"
#include "node/sockets/connection_acceptor.h"
#include "node/sockets/endpoint.h"
#include "node/sockets/listen_sockets.h"
#include "node/testing/test_server.h"
#include "node/wire/wire.h"
#include "node/wire/wire_checksum.h"
#include "node/wire/wire_members.h"

namespace slipstream::node {
namespace {

// A name server that knows one name, "peer.test", once it has an address. Thread-safe.
class FakeNameServer {
 public:
  FakeNameServer() : socket_fd_(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    address_.sin_family = AF_INET;
    address_.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t length = sizeof(address_);
    SLIP_CHECK(bind(socket_fd_, address(), length) == 0);
    SLIP_CHECK(getsockname(socket_fd_, address(), &length) == 0);
    thread_ = std::thread([this] { Run(); });
  }
  ~FakeNameServer() {
    // An empty message ends the thread.
    SLIP_CHECK(sendto(socket_fd_, nullptr, 0, 0, address(), sizeof(address_)) == 0);
    thread_.join();
    close(socket_fd_);
  }

  uint16_t port() const { return ntohs(address_.sin_port); }

  void SetAddress(const std::string& address) ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    answer_.resize(sizeof(in_addr));
    SLIP_CHECK(inet_pton(AF_INET, address.c_str(), answer_.data()) == 1);
  }

  // How often the name was asked for.
  size_t question_count() const ABSL_LOCKS_EXCLUDED(mutex_) {
    absl::MutexLock lock(&mutex_);
    return question_count_;
  }

 private:
  static constexpr size_t kHeaderBytes = 12;  // RFC 1035, 4.1.1.

  sockaddr* address() { return reinterpret_cast<sockaddr*>(&address_); }

  void Run() {
    char bytes[512];
    sockaddr_in client = {};
    socklen_t length = sizeof(client);
    ssize_t byte_count = 0;
    while ((byte_count = recvfrom(socket_fd_, bytes, sizeof(bytes), 0,
                                  reinterpret_cast<sockaddr*>(&client), &length)) > 0) {
      const std::string answer = Answer({bytes, static_cast<size_t>(byte_count)});
      sendto(socket_fd_, answer.data(), answer.size(), 0, reinterpret_cast<sockaddr*>(&client),
             length);
    }
  }

  std::string Answer(absl::string_view query) ABSL_LOCKS_EXCLUDED(mutex_) {
    const absl::string_view name("\x04peer\x04test\0", 11);
    const absl::string_view ipv4_of_internet("\0\x01\0\x01", 4);
    const size_t question_bytes = query.find('\0', kHeaderBytes) + 5 - kHeaderBytes;
    const absl::string_view question = query.substr(kHeaderBytes, question_bytes);
    const bool known = question.substr(0, name.size()) == name;
    const bool wants_ipv4 = question.substr(question_bytes - 4) == ipv4_of_internet;

    absl::MutexLock lock(&mutex_);
    if (known && wants_ipv4) ++question_count_;
    const bool found = known && !answer_.empty();
    const bool has_answer = found && wants_ipv4;
    std::string message(query.substr(0, 2));
    message += '\x81';                   // An answer, to a recursive question.
    message += found ? '\x80' : '\x83';  // Good, or there is no such name.
    message.append("\0\x01\0", 3);       // One question.
    message += has_answer ? '\x01' : '\0';
    message += std::string(4, '\0');
    absl::StrAppend(&message, question);
    if (has_answer) {
      message += "\xc0\x0c";  // The name in the question.
      absl::StrAppend(&message, ipv4_of_internet, std::string(5, '\0'), "\x04", answer_);
    }
    return message;
  }

  const int socket_fd_;
  sockaddr_in address_ = {};
  mutable absl::Mutex mutex_;
  std::string answer_ ABSL_GUARDED_BY(mutex_);
  size_t question_count_ ABSL_GUARDED_BY(mutex_) = 0;
  std::thread thread_;
};

// Makes a call and waits for its end.
absl::Status StatusOfCall(PeerClient& client, PeerCall call) {
  absl::Status status;
  absl::Notification replied;
  client.Call(std::move(call), [&](absl::StatusOr<PeerResponse> response, const WireBytes&) {
    status = response.status();
    replied.Notify();
  });
  replied.WaitForNotification();
  return status;
}

// With a stretch it goes on a stream.
PeerRequest LargePush(const gossip::Stretch& stretch = {}) {
  const storage::Record record{.key = "key",
                               .value = std::string(300 << 10, 'v'),
                               .version = {.hlc = 1, .actor = base::ActorId{1}},
                               .sequence = 1};
  return PushRecordsRequest{.groups = {{record}}, .stretch = stretch};
}

class PeerClientTest : public ::testing::Test {
 protected:
  PeerClientTest()
      : endpoint_(absl::StrCat("dns://127.0.0.1:", names_.port(),
                               "/peer.test:", peer_.server().endpoint().port)),
        client_(PeerCaller{}, /*security=*/nullptr) {
    client_.SetContacts({{.endpoint = endpoint_}});
  }

  absl::Status Call() {
    ExchangeRootsRequest request;
    request.sender.node_id = 1;
    request.sender.name = "peer";
    return StatusOfCall(client_,
                        {.endpoint = endpoint_, .request = request, .timeout = kTestTimeout});
  }

  // Calls until there is an answer, and returns how long that took.
  absl::Duration TimeToReachPeer() {
    const absl::Time begin = absl::Now();
    while (!Call().ok() && absl::Now() - begin < kTestTimeout) {
    }
    return absl::Now() - begin;
  }

  TestServer peer_;
  FakeNameServer names_;
  const std::string endpoint_;
  PeerClient client_;
};

TEST_F(PeerClientTest, ReachesAPeerWhoseNameWasUnknownForLong) {
  // gRPC by itself would ask so often in half an hour.
  const absl::Time begin = absl::Now();
  while (names_.question_count() < 20 && absl::Now() - begin < kTestTimeout) {
    EXPECT_TRUE(absl::IsUnavailable(Call()));
  }
  EXPECT_GE(names_.question_count(), 20u);
  names_.SetAddress("127.0.0.1");
  EXPECT_LT(TimeToReachPeer(), absl::Seconds(10));
}

TEST_F(PeerClientTest, FollowsAPeerToAnotherAddress) {
  names_.SetAddress("127.0.0.2");
  EXPECT_TRUE(absl::IsUnavailable(Call()));
  names_.SetAddress("127.0.0.1");
  EXPECT_LT(TimeToReachPeer(), absl::Seconds(10));
}

TEST_F(PeerClientTest, CallsOnlyWhoIsAPeerNow) {
  names_.SetAddress("127.0.0.1");
  EXPECT_OK(Call());
  client_.SetContacts({{.endpoint = peer_.address()}, {.endpoint = endpoint_}});
  EXPECT_OK(Call());
  EXPECT_EQ(names_.question_count(), 1u) << "its connection stays";
  client_.SetContacts({{.endpoint = peer_.address()}});
  EXPECT_TRUE(absl::IsUnavailable(Call()));
  client_.SetContacts({{.endpoint = endpoint_}});
  EXPECT_OK(Call());
}

TEST_F(PeerClientTest, CountsTheBytesOfMessages) {
  names_.SetAddress("127.0.0.1");
  ASSERT_OK(peer_.Put("key", std::string(5000, 'v')));
  for (int call = 0; call < 2; ++call) {
    absl::Notification replied;
    client_.Call({.endpoint = endpoint_,
                  .request = FetchRecordsRequest{.key_ids = {base::KeyIdOf("key")}},
                  .timeout = kTestTimeout},
                 [&replied](absl::StatusOr<PeerResponse> response, const WireBytes&) {
                   EXPECT_OK(response);
                   replied.Notify();
                 });
    replied.WaitForNotification();
  }
  constexpr size_t kTagAndLengthBytes = 2;
  EXPECT_EQ(client_.bytes().request,
            2 * (kChecksumFieldBytes + kTagAndLengthBytes + sizeof(base::KeyId)));
  EXPECT_GT(client_.bytes().response, 2 * 5000u);
  EXPECT_LT(client_.bytes().response, 2 * 5100u);
}

TEST_F(PeerClientTest, CancelsCallsToWhoIsRemoved) {
  // It takes connections and says nothing.
  Endpoint mute{.host = "127.0.0.1"};
  ASSERT_OK_AND_ASSIGN(const std::vector<SocketAddress> addresses, Resolve(mute));
  ASSERT_OK_AND_ASSIGN(const ListenSockets sockets, ListenSockets::Open(mute, addresses));
  mute.port = sockets.port();
  client_.SetContacts({{.endpoint = ToString(mute)}});
  absl::Notification replied;
  client_.Call(
      {.endpoint = ToString(mute), .request = ExchangeRootsRequest(), .timeout = kTestTimeout},
      [&replied](absl::StatusOr<PeerResponse> response, const WireBytes&) {
        EXPECT_EQ(response.status().code(), absl::StatusCode::kCancelled);
        replied.Notify();
      });
  client_.SetContacts({});
  replied.WaitForNotification();
}

TEST_F(PeerClientTest, ALinkMayBeCutBeforeItLeadsToAContact) {
  names_.SetAddress("127.0.0.1");
  client_.SetContacts({});
  client_.SetLink(endpoint_, Link::kCut);
  client_.SetContacts({{.endpoint = endpoint_}});
  EXPECT_EQ(Call(), absl::UnavailableError("the link is cut"));
  client_.SetLink(endpoint_, Link::kUp);
  EXPECT_OK(Call());
}

// Ends each call with the scope that it has come in.
class ScopeEcho final : public v1::PeerService::CallbackService {
  grpc::ServerUnaryReactor* ChooseEpoch(grpc::CallbackServerContext* context,
                                        const v1::ChooseEpochRequest*,
                                        v1::ChooseEpochResponse*) override {
    grpc::ServerUnaryReactor* const reactor = context->DefaultReactor();
    reactor->Finish(grpc::Status(grpc::ABORTED, ScopeToText(CallerOf(*context)->scope)));
    return reactor;
  }
};

TEST_F(PeerClientTest, ACallArrivesWithItsScope) {
  ScopeEcho echo;
  int port = 0;
  const std::unique_ptr<grpc::Server> server =
      grpc::ServerBuilder()
          .AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port)
          .RegisterService(&echo)
          .BuildAndStart();
  const std::string endpoint = absl::StrCat("127.0.0.1:", port);
  client_.SetContacts({{.endpoint = endpoint}});
  absl::Notification replied;
  client_.Call({.endpoint = endpoint,
                .request = ChooseEpochRequest(),
                .timeout = kTestTimeout,
                .scope = Scope{.cluster_id = 5, .epoch = 6, .floor = 7}},
               [&replied](absl::StatusOr<PeerResponse> response, const WireBytes&) {
                 EXPECT_EQ(response.status(), absl::AbortedError("5/6/7"));
                 replied.Notify();
               });
  replied.WaitForNotification();
  server->Shutdown(absl::ToChronoTime(absl::Now()));
}

TEST_F(PeerClientTest, APeerRefusesAScopeThatIsNone) {
  grpc::ClientContext context;
  SetTestDeadline(context);
  context.AddMetadata("slipstream-scope", "no/scope");
  v1::FetchRecordsResponse response;
  const grpc::Status status = peer_.peer().FetchRecords(&context, {}, &response);
  EXPECT_EQ(status.error_code(), grpc::INVALID_ARGUMENT);
  EXPECT_THAT(status.error_message(), ::testing::HasSubstr("slipstream-scope"));
}

// A peer that can end its connection as an old one ends, but with the last answer lost. For one
// call at a time.
class HangingUpPeer final : public grpc::CallbackGenericService {
 public:
  HangingUpPeer()
      : server_(grpc::ServerBuilder().RegisterCallbackGenericService(this).BuildAndStart()) {
    ListenSockets sockets = ListenSockets::Open(endpoint_, Resolve(endpoint_).value()).value();
    endpoint_.port = sockets.port();
    acceptor_ = std::make_unique<ConnectionAcceptor>(std::move(sockets), ConnectionOptions());
    acceptor_->Start([this](int connection_fd) {
      connection_fd_ = connection_fd;
      grpc::AddInsecureChannelFromFd(server_.get(), connection_fd);
    });
  }

  std::string endpoint() const { return ToString(endpoint_); }
  void HangUpOnNext(int call_count) { hang_up_count_ = call_count; }
  int call_count() const { return call_count_; }
  // Runs `hook` before each answer. No call may be under way.
  void BeforeAnswers(std::function<void()> hook) { before_answer_ = std::move(hook); }

  // What a call ends with if its connection stays.
  static absl::Status AnswerTo(const Scope& scope, size_t request_bytes) {
    return absl::UnavailableError(absl::StrCat(request_bytes, " bytes in ", ScopeToText(scope)));
  }

 private:
  class Reactor final : public grpc::ServerGenericBidiReactor {
   public:
    Reactor(HangingUpPeer* peer, grpc::CallbackServerContext* context)
        : peer_(peer), context_(context) {
      StartRead(&request_);
    }
    void OnReadDone(bool) override {
      ++peer_->call_count_;
      if (peer_->hang_up_count_-- > 0) peer_->HangUp();
      if (peer_->before_answer_ != nullptr) peer_->before_answer_();
      Finish(ToGrpcStatus(AnswerTo(*CallerOf(*context_)->scope, request_.Length()), context_));
    }
    void OnDone() override { delete this; }

   private:
    HangingUpPeer* const peer_;
    grpc::CallbackServerContext* const context_;
    grpc::ByteBuffer request_;
  };

  Reactor* CreateReactor(grpc::GenericCallbackServerContext* context) override {
    return new Reactor(this, context);
  }

  void HangUp() const {
    // RFC 9113, 6.8: the calls under way go on, and new ones need another connection.
    constexpr uint8_t kGoAway[] = {0, 0, 8, 7, 0, 0, 0, 0, 0, 0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 0};
    const int connection_fd = connection_fd_;
    SLIP_CHECK(write(connection_fd, kGoAway, sizeof(kGoAway)) == sizeof(kGoAway));
    SLIP_CHECK(shutdown(connection_fd, SHUT_WR) == 0);
  }

  Endpoint endpoint_{.host = "127.0.0.1"};
  std::atomic<int> connection_fd_ = -1;  // The newest.
  std::atomic<int> hang_up_count_ = 0;
  std::atomic<int> call_count_ = 0;
  std::function<void()> before_answer_;
  const std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<ConnectionAcceptor> acceptor_;
};

class PeerClientRepeatTest : public ::testing::Test {
 protected:
  static constexpr Scope kScope{.cluster_id = 5, .epoch = 6, .floor = 7};

  PeerClientRepeatTest() { client_.SetContacts({{.endpoint = peer_.endpoint()}}); }

  absl::Status Call(const PeerRequest& request) {
    return StatusOfCall(client_, {.endpoint = peer_.endpoint(),
                                  .request = request,
                                  .timeout = kTestTimeout,
                                  .scope = kScope});
  }
  static absl::Status AnswerTo(const PeerRequest& request) {
    return HangingUpPeer::AnswerTo(kScope, EncodeRequest(request).size());
  }

  const PeerRequest fetch_ = FetchRecordsRequest{.key_ids = {base::KeyIdOf("key")}};
  HangingUpPeer peer_;
  PeerClient client_{PeerCaller{}, /*security=*/nullptr};
};

TEST_F(PeerClientRepeatTest, RepeatsACallThatLosesItsConnection) {
  for (const PeerRequest& request : {fetch_, LargePush()}) {
    peer_.HangUpOnNext(1);
    EXPECT_EQ(Call(request), AnswerTo(request));
  }
  EXPECT_EQ(peer_.call_count(), 4);
}

TEST_F(PeerClientRepeatTest, RepeatsItOnlyOnce) {
  peer_.HangUpOnNext(2);
  EXPECT_EQ(Call(fetch_), absl::UnavailableError("connection lost"));
  EXPECT_EQ(peer_.call_count(), 2);
}

TEST_F(PeerClientRepeatTest, DoesNotRepeatWhatThePeerRefuses) {
  EXPECT_EQ(Call(fetch_), AnswerTo(fetch_));
  EXPECT_EQ(peer_.call_count(), 1);
}

TEST_F(PeerClientRepeatTest, DoesNotRepeatAForwardedCall) {
  ASSERT_EQ(Call(fetch_), AnswerTo(fetch_));  // A forwarded call needs a connection that stands.
  peer_.HangUpOnNext(1);
  EXPECT_EQ(Call(ForwardRequest()), absl::UnavailableError("connection lost"));
  EXPECT_EQ(peer_.call_count(), 2);
}

TEST_F(PeerClientRepeatTest, AForwardedCallIsAnsweredThoughItsPeerGetsAnotherAddress) {
  ASSERT_EQ(Call(fetch_), AnswerTo(fetch_));
  peer_.BeforeAnswers([this] { client_.SetContacts({}); });
  EXPECT_EQ(Call(ForwardRequest()), AnswerTo(ForwardRequest()));
}

TEST(PeerClientAgeTest, NoCallFailsAsItsConnectionGrowsOld) {
  ServerOptions options = TestServer::DefaultOptions();
  options.connection_age_max = absl::Milliseconds(100);
  TestServer peer(options);
  PeerClient client(PeerCaller{}, /*security=*/nullptr);
  client.SetContacts({{.endpoint = peer.address()}});
  const absl::Time end = absl::Now() + 40 * options.connection_age_max;
  const auto keep_calling = [&](const PeerRequest& request) {
    while (absl::Now() < end) {
      EXPECT_OK(StatusOfCall(
          client, {.endpoint = peer.address(), .request = request, .timeout = kTestTimeout}));
    }
  };
  std::vector<std::thread> callers;
  for (int i = 0; i < 3; ++i) {
    callers.emplace_back(keep_calling, ExchangeRootsRequest());
    callers.emplace_back(keep_calling, LargePush());
    callers.emplace_back(keep_calling, LargePush({.actor = base::ActorId{1}, .through = 1}));
  }
  for (std::thread& caller : callers) caller.join();
}

}  // namespace
}  // namespace slipstream::node
