#include "node/sockets/connection_acceptor.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/testing/status_matchers.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "node/sockets/endpoint.h"
#include "node/sockets/listen_sockets.h"

namespace slipstream::node {
namespace {

using ::testing::HasSubstr;

constexpr absl::Duration kTimeout = absl::Seconds(60);
// Clients' descriptors are above those that count.
constexpr int kClientDescriptorMin = 500;

bool IsFree(int fd) { return fcntl(fd, F_GETFD) < 0; }

// Returns the number below which `count` descriptors are free.
int NumberAboveFree(int count) {
  int fd = 0;
  for (int free_count = 0; free_count < count; ++fd) free_count += IsFree(fd) ? 1 : 0;
  return fd;
}

class Client {
 public:
  Client() {
    const int low = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    fd_ = fcntl(low, F_DUPFD_CLOEXEC, kClientDescriptorMin);
    SLIP_CHECK(fd_ >= 0);
    close(low);
  }
  ~Client() { close(fd_); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  bool Connect(uint16_t port) {
    sockaddr_in address = {};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    return connect(fd_, reinterpret_cast<sockaddr*>(&address), sizeof(address)) == 0;
  }

  // Waits until the other side closes the connection.
  void AwaitEnd() {
    char byte = 0;
    EXPECT_LE(read(fd_, &byte, 1), 0);
  }

 private:
  int fd_ = -1;
};

// An acceptor that listens on a free port, and what it has handed over and told.
class ConnectionAcceptorTest : public ::testing::Test {
 protected:
  ~ConnectionAcceptorTest() override {
    if (acceptor_ != nullptr) acceptor_->Stop();
    CloseConnections();
  }

  void Start(ConnectionOptions options) {
    const Endpoint endpoint{.host = "127.0.0.1", .port = 0};
    ASSERT_OK_AND_ASSIGN(const std::vector<SocketAddress> addresses, Resolve(endpoint));
    ASSERT_OK_AND_ASSIGN(ListenSockets sockets, ListenSockets::Open(endpoint, addresses));
    port_ = sockets.port();
    options.calm_period = absl::ZeroDuration();
    options.on_event = [this](const ConnectionEvent& event) {
      absl::MutexLock lock(&mutex_);
      events_.push_back(event);
    };
    acceptor_ = std::make_unique<ConnectionAcceptor>(std::move(sockets), options);
    acceptor_->Start([this](int fd) {
      absl::MutexLock lock(&mutex_);
      connections_.push_back(fd);
    });
  }

  // Waits until so many connections are open, and returns the last.
  int AwaitConnections(size_t count) {
    const auto has_come = [this, count]() ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
      return connections_.size() == count;
    };
    absl::MutexLock lock(&mutex_);
    SLIP_CHECK(mutex_.AwaitWithTimeout(absl::Condition(&has_come), kTimeout));
    return connections_.back();
  }

  void CloseConnections() {
    absl::MutexLock lock(&mutex_);
    for (const int fd : connections_) close(fd);
    connections_.clear();
  }

  // Waits until so many events were told, and returns the last.
  ConnectionEvent AwaitEvents(size_t count) {
    const auto has_come = [this, count]() ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
      return events_.size() == count;
    };
    absl::MutexLock lock(&mutex_);
    SLIP_CHECK(mutex_.AwaitWithTimeout(absl::Condition(&has_come), kTimeout));
    return events_.back();
  }

  uint16_t port_ = 0;
  std::unique_ptr<ConnectionAcceptor> acceptor_;
  absl::Mutex mutex_;
  std::vector<int> connections_ ABSL_GUARDED_BY(mutex_);
  std::vector<ConnectionEvent> events_ ABSL_GUARDED_BY(mutex_);
};

int OptionOf(int fd, int name) {
  int value = 0;
  socklen_t length = sizeof(value);
  SLIP_CHECK(getsockopt(fd, IPPROTO_TCP, name, &value, &length) == 0);
  return value;
}

TEST_F(ConnectionAcceptorTest, HandsOverConnectionsAsGrpcWantsThem) {
  Start({});
  Client client;
  ASSERT_TRUE(client.Connect(port_));
  const int fd = AwaitConnections(1);
  EXPECT_NE(fcntl(fd, F_GETFL) & O_NONBLOCK, 0);
  EXPECT_NE(fcntl(fd, F_GETFD) & FD_CLOEXEC, 0);
  EXPECT_EQ(OptionOf(fd, TCP_NODELAY), 1);
  EXPECT_EQ(absl::Milliseconds(OptionOf(fd, TCP_USER_TIMEOUT)), kUnacknowledgedMax);
}

TEST_F(ConnectionAcceptorTest, CutsOnlyAConnectionWhoseClientTakesNothing) {
  Start({});
  Client stalled;
  Client idle;
  ASSERT_TRUE(stalled.Connect(port_));
  const int stalled_fd = AwaitConnections(1);
  ASSERT_TRUE(idle.Connect(port_));
  const int idle_fd = AwaitConnections(2);
  // The client's own buffer takes far less than half of this one, so no room comes back.
  const int buffer_bytes = 1 << 20;
  ASSERT_EQ(setsockopt(stalled_fd, SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof(buffer_bytes)), 0);
  const std::string bytes(1 << 16, 'x');
  const auto send_to = [&bytes](int fd) {
    return send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL) < 0 ? errno : 0;
  };
  while (send_to(stalled_fd) == 0) continue;
  acceptor_->CutStalled(absl::Seconds(7));
  EXPECT_EQ(send_to(stalled_fd), EPIPE);
  EXPECT_EQ(send_to(idle_fd), 0);
  EXPECT_EQ(OptionOf(idle_fd, TCP_USER_TIMEOUT), 7000);
}

TEST_F(ConnectionAcceptorTest, RefusesWhatThereIsNoRoomForUntilOthersHaveGone) {
  // Of four, the acceptor takes two.
  Start({.descriptor_count_max = NumberAboveFree(4)});
  ASSERT_EQ(acceptor_->CountConnections().room_count, 2u);
  std::vector<Client> clients(5);
  for (size_t i = 0; i < 2; ++i) {
    ASSERT_TRUE(clients[i].Connect(port_));
    AwaitConnections(i + 1);
  }
  EXPECT_EQ(acceptor_->CountConnections().open_count, 2u);
  EXPECT_EQ(acceptor_->CountConnections().room_count, 0u);
  for (size_t i = 2; i < 4; ++i) {
    ASSERT_TRUE(clients[i].Connect(port_));
    clients[i].AwaitEnd();
  }
  const ConnectionEvent refusing = AwaitEvents(1);
  EXPECT_EQ(refusing.kind, ConnectionEvent::Kind::kRefusing);
  EXPECT_THAT(refusing.message, HasSubstr("refused: 2 are open"));

  CloseConnections();
  const ConnectionEvent taking = AwaitEvents(2);
  EXPECT_EQ(taking.kind, ConnectionEvent::Kind::kTakingAgain);
  EXPECT_THAT(taking.message, HasSubstr("2 were refused"));
  ASSERT_TRUE(clients[4].Connect(port_));
  AwaitConnections(1);
}

TEST_F(ConnectionAcceptorTest, GoesOnAfterTheProcessHadNoDescriptorLeft) {
  Start({});
  Client client;
  rlimit limit = {};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &limit), 0);
  const rlimit none_left = {.rlim_cur = static_cast<rlim_t>(NumberAboveFree(1) - 1),
                            .rlim_max = limit.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &none_left), 0);
  ASSERT_TRUE(client.Connect(port_));
  EXPECT_THAT(AwaitEvents(1).message, HasSubstr("Too many open files"));
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &limit), 0);
  AwaitConnections(1);
  EXPECT_EQ(AwaitEvents(2).kind, ConnectionEvent::Kind::kTakingAgain);
}

TEST_F(ConnectionAcceptorTest, ListensNoMoreOnceItIsStopped) {
  Start({});
  acceptor_->Stop();
  EXPECT_FALSE(Client().Connect(port_));
}

TEST(DescriptorsForConnectionsTest, KeepsAPartForFilesAndPeers) {
  EXPECT_EQ(DescriptorsForConnections(64), 48);
  EXPECT_EQ(DescriptorsForConnections(1024), 768);
  EXPECT_EQ(DescriptorsForConnections(100'000), 100'000 - 1024);
  EXPECT_GT(DescriptorsForConnections(RLIM_INFINITY), 1'000'000);
}

}  // namespace
}  // namespace slipstream::node
