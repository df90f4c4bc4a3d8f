#include "node/http/http_server.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/http/http_message.h"
#include "node/sockets/endpoint.h"
#include "node/sockets/listen_sockets.h"

namespace slipstream::node {
namespace {

using ::testing::AllOf;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

// A connection that sends and reads bytes as they are.
class Client {
 public:
  explicit Client(uint16_t port) : fd_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    // So that a server that says nothing fails a test instead of holding it up.
    const timeval timeout = {.tv_sec = 20, .tv_usec = 0};
    SLIP_CHECK(setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) == 0);
    SLIP_CHECK(connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0);
  }
  ~Client() { close(fd_); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  void Send(absl::string_view bytes) {
    SLIP_CHECK(send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL) ==
               static_cast<ssize_t>(bytes.size()));
  }

  // Reads up to the end of the headers, and `body_bytes` more.
  std::string Read(size_t body_bytes) {
    std::string read;
    while (!absl::EndsWith(read, "\r\n\r\n") && ReadByte(read)) {
    }
    for (size_t i = 0; i < body_bytes && ReadByte(read); ++i) {
    }
    return read;
  }

  // Reads until the server closes the connection.
  std::string ReadToEnd() {
    std::string read;
    while (ReadByte(read)) {
    }
    EXPECT_FALSE(timed_out_);
    return read;
  }

 private:
  bool ReadByte(std::string& to) {
    char byte = 0;
    const ssize_t count = recv(fd_, &byte, 1, 0);
    timed_out_ = count < 0 && errno == EAGAIN;
    if (count <= 0) return false;
    to += byte;
    return true;
  }

  const int fd_;
  bool timed_out_ = false;
};

class HttpServerTest : public testing::Test {
 protected:
  void Start(const HttpServerOptions& options = {}) {
    const Endpoint endpoint{.host = "127.0.0.1", .port = 0};
    ASSERT_OK_AND_ASSIGN(const std::vector<SocketAddress> addresses, Resolve(endpoint));
    ASSERT_OK_AND_ASSIGN(ListenSockets sockets, ListenSockets::Open(endpoint, addresses));
    server_ = std::make_unique<HttpServer>(
        std::move(sockets), options, [this](const HttpRequest& request, const HttpReply& reply) {
          if (request.path == "/later") {
            later_ = reply;
            return asked_.Notify();
          }
          reply({.status = 202,
                 .body = absl::StrCat(request.method, " ", request.path, " ? ", request.query, " ",
                                      request.Header("x-test"), " ", request.body),
                 .headers = {{"X-Answer", "42"}, {"X-Host", std::string(request.Header("host"))}}});
        });
  }

  std::string Ask(absl::string_view request) {
    Client client(server_->port());
    client.Send(request);
    return client.ReadToEnd();
  }

  HttpReply later_;  // Of the request for /later, once `asked_`.
  absl::Notification asked_;
  std::unique_ptr<HttpServer> server_;
};

TEST_F(HttpServerTest, HandsOverTheRequestAndSendsTheAnswer) {
  Start({.body_bytes_max = 5});
  const std::string answer =
      Ask("PUT /a%2Fb?c=d&e HTTP/1.1\r\nHost: h\r\nX-Test: one\r\nx-test: two\r\n"
          "Content-Length: 5\r\nConnection: close\r\n\r\nhello");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 202 "));
  EXPECT_THAT(answer, AllOf(HasSubstr("\r\nX-Answer: 42\r\n"), HasSubstr("\r\nContent-Type: text/"),
                            HasSubstr("\r\nX-Content-Type-Options: nosniff\r\n")));
  EXPECT_THAT(answer, EndsWith("\r\n\r\nPUT /a%2Fb ? c=d&e one, two hello"));
}

TEST_F(HttpServerTest, AnswersHeadWithTheLengthAlone) {
  Start();
  const std::string answer = Ask("HEAD / HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(answer, AllOf(HasSubstr("\r\nContent-Length: 11\r\n"), EndsWith("\r\n\r\n")));
}

TEST_F(HttpServerTest, AnswersOneRequestAfterTheOtherOnAConnection) {
  Start();
  Client client(server_->port());
  for (const char* path : {"/1", "/2"}) {
    client.Send(absl::StrCat("GET ", path, " HTTP/1.1\r\nHost: h\r\n\r\n"));
    EXPECT_THAT(client.Read(11), EndsWith(absl::StrCat("GET ", path, " ?   ")));
  }
}

TEST_F(HttpServerTest, ATargetMayBeAUrlWhoseHostCountsAndTheConnectionStays) {
  Start();
  const std::string answers =
      Ask("GET HTTP://a:1/b?c HTTP/1.1\r\nHost: h\r\n\r\n"
          "GET https://[::1]?d HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(answers, AllOf(HasSubstr("\r\nX-Host: a:1\r\n"), HasSubstr("GET /b ? c "),
                             HasSubstr("\r\nX-Host: [::1]\r\n"), HasSubstr("GET / ? d ")));
}

TEST_F(HttpServerTest, RefusesAHostThatCanBeReadInTwoWays) {
  Start();
  for (const char* head :
       {"GET / HTTP/1.1\r\nHost: a:1\r\nHost: b", "GET http://a:1@b/ HTTP/1.1\r\nHost: a"}) {
    EXPECT_THAT(Ask(absl::StrCat(head, "\r\nConnection: close\r\n\r\n")),
                StartsWith("HTTP/1.1 400 "));
  }
}

TEST_F(HttpServerTest, RefusesWhatIsTooLong) {
  constexpr size_t kHeadersMax = 200;
  Start({.headers_bytes_max = kHeadersMax, .body_bytes_max = 5});
  const auto with_body = [](size_t bytes) {
    return absl::StrCat("PUT / HTTP/1.1\r\nConnection: close\r\nContent-Length: ", bytes,
                        "\r\n\r\n", std::string(bytes, 'x'));
  };
  EXPECT_THAT(Ask(with_body(5)), StartsWith("HTTP/1.1 202 "));
  EXPECT_THAT(Ask(with_body(6)), StartsWith("HTTP/1.1 413 "));
  const auto with_headers = [](size_t bytes) {
    const std::string other = "GET / HTTP/1.1Connection: closeX: ";  // Line ends do not count.
    return absl::StrCat("GET / HTTP/1.1\r\nConnection: close\r\nX: ",
                        std::string(bytes - other.size(), 'x'), "\r\n\r\n");
  };
  EXPECT_THAT(Ask(with_headers(kHeadersMax)), StartsWith("HTTP/1.1 202 "));
  EXPECT_THAT(Ask(with_headers(kHeadersMax + 1)), StartsWith("HTTP/1.1 4"));
}

TEST_F(HttpServerTest, RefusesABodyThatCanBeReadInTwoWays) {
  Start();
  for (const char* head : {"HEAD / HTTP/1.1\r\nContent-Length: 18",
                           "PUT / HTTP/1.1\r\nContent-Length: 0\r\nContent-Length: 18",
                           "PUT / HTTP/1.1\r\nTransfer-Encoding: identity"}) {
    EXPECT_THAT(Ask(absl::StrCat(head, "\r\n\r\nGET / HTTP/1.1\r\n\r\n")),
                AllOf(StartsWith("HTTP/1.1 400 "), testing::Not(HasSubstr(" 202 "))));
  }
  EXPECT_THAT(Ask("PUT / HTTP/1.1\r\nConnection: close\r\nTransfer-Encoding: "
                  "chunked\r\n\r\n1\r\na\r\n2\r\nbc\r\n0\r\n\r\n"),
              EndsWith(" abc"));
}

TEST_F(HttpServerTest, ClosesAConnectionWhoseChunkNeverBegins) {
  Start({.headers_bytes_max = 100, .body_bytes_max = 0});
  std::string request = "PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n";
  request.resize((1 << 20) + 101, '0');
  EXPECT_EQ(Ask(request), "");
}

TEST_F(HttpServerTest, SendsWhatWasRepliedBeforeItEnds) {
  Start();
  Client waiting(server_->port());
  waiting.Send("GET /later HTTP/1.1\r\n\r\n");
  asked_.WaitForNotification();
  later_({.body = std::string(100'000, 'x') + "end"});
  std::thread ending([this] { server_.reset(); });
  EXPECT_TRUE(absl::EndsWith(waiting.ReadToEnd(), "end"));
  ending.join();
}

TEST_F(HttpServerTest, RefusesWhatIsNoHttp) {
  Start();
  EXPECT_THAT(Ask("rubbish that ends\r\n\r\n"), StartsWith("HTTP/1.1 400 "));
  EXPECT_THAT(Ask("PLAY / HTTP/1.1\r\nConnection: close\r\n\r\n"), StartsWith("HTTP/1.1 501 "));
}

TEST_F(HttpServerTest, TakesAnotherConnectionInPlaceOfTheOneThatWaitedLongest) {
  Start({.connections_max = 3});
  std::vector<std::unique_ptr<Client>> clients;
  for (int i = 0; i < 3; ++i) {
    clients.push_back(std::make_unique<Client>(server_->port()));
    // Half a request is none; and the first to come speaks last.
    clients.back()->Send("GET / HTTP/1.1\r\n");
  }
  clients[0]->Send("\r\n");
  EXPECT_THAT(clients[0]->Read(10), StartsWith("HTTP/1.1 202 "));
  EXPECT_THAT(Ask("GET / HTTP/1.1\r\nConnection: close\r\n\r\n"), StartsWith("HTTP/1.1 202 "));
  EXPECT_EQ(clients[1]->ReadToEnd(), "");
  for (const size_t kept : {0, 2}) {
    clients[kept]->Send(kept == 0 ? "GET / HTTP/1.1\r\n\r\n" : "\r\n");
    EXPECT_THAT(clients[kept]->Read(10), StartsWith("HTTP/1.1 202 "));
  }
}

TEST_F(HttpServerTest, AnswersOthersWhileAReplyIsOwedAndKeepsItsConnection) {
  Start({.connections_max = 2});
  Client waiting(server_->port());
  waiting.Send("GET /later HTTP/1.1\r\n\r\nGET /2 HTTP/1.1\r\n\r\n");
  asked_.WaitForNotification();
  Client idle(server_->port());
  EXPECT_THAT(Ask("GET / HTTP/1.1\r\nConnection: close\r\n\r\n"), StartsWith("HTTP/1.1 202 "));
  EXPECT_EQ(idle.ReadToEnd(), "");
  later_({.body = "late"});
  EXPECT_THAT(waiting.Read(4), EndsWith("late"));
  EXPECT_THAT(waiting.Read(6), EndsWith("GET /2"));
}

// The kernel's timer also runs while a client that pauses has its window shut.
TEST_F(HttpServerTest, TheKernelGivesAReaderAsLongAsTheServerDoes) {
  EXPECT_GE(kUnacknowledgedMax, HttpServerOptions().silence_max);
}

TEST_F(HttpServerTest, AReplyMayTakeLongerThanAClientMayBeSilent) {
  Start({.silence_max = absl::Seconds(1)});
  Client waiting(server_->port());
  waiting.Send("GET /later HTTP/1.1\r\n\r\n");
  asked_.WaitForNotification();
  EXPECT_EQ(Ask("GET"), "");
  later_({.body = "late"});
  EXPECT_THAT(waiting.Read(4), EndsWith("late"));
}

TEST_F(HttpServerTest, AClientMayGoBeforeItsReply) {
  Start();
  Client(server_->port()).Send("GET /later HTTP/1.1\r\n\r\n");
  asked_.WaitForNotification();
  later_({.body = "late"});
  EXPECT_THAT(Ask("GET / HTTP/1.1\r\nConnection: close\r\n\r\n"), StartsWith("HTTP/1.1 202 "));
}

TEST_F(HttpServerTest, HoldsOnlySoManyBytesOfRequestsThatAreNotWhole) {
  Start({.held_bytes_max = 1500});
  const std::string nearly =
      "PUT / HTTP/1.1\r\nContent-Length: 1000\r\n\r\n" + std::string(999, 'x');
  Client first(server_->port());
  Client second(server_->port());
  first.Send(nearly);
  second.Send(nearly);
  EXPECT_EQ(first.ReadToEnd(), "");
  second.Send("x");
  EXPECT_THAT(second.Read(0), StartsWith("HTTP/1.1 202 "));
}

TEST_F(HttpServerTest, ClosesAConnectionThatIsSilent) {
  Start({.silence_max = absl::Milliseconds(20)});
  EXPECT_EQ(Ask("GET / HTTP"), "");
}

TEST_F(HttpServerTest, ClosesAllConnectionsWhenItIsDestroyed) {
  Start();
  Client idle(server_->port());
  Client speaking(server_->port());
  speaking.Send("GET / HTTP/1.1\r\n\r\n");
  speaking.Read(10);
  server_.reset();
  EXPECT_EQ(idle.ReadToEnd(), "");
  EXPECT_EQ(speaking.ReadToEnd(), "");
}

}  // namespace
}  // namespace slipstream::node
