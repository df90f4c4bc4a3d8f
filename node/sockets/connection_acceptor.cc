#include "node/sockets/connection_acceptor.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <limits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "node/sockets/endpoint.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

// Between two looks at a system that is short of something.
constexpr int kRecheckPeriodMs = 100;
// Then the thread looks whether it is to stop.
constexpr int kAcceptsPerTurnMax = 64;
constexpr uint64_t kReservedDescriptorsMax = 1024;
constexpr uint64_t kReserveDivisor = 4;
// Of the reserve, for the hosts that room is kept for.
constexpr uint64_t kExpectedDivisor = 8;
constexpr size_t kExpectedHostsMax = 256;
// Descriptors that are looked at in one system call, when connections are counted.
constexpr size_t kPolledMax = 1024;

uint64_t DescriptorLimit() {
  rlimit limit = {};
  SLIP_CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
  return limit.rlim_cur;
}

uint64_t ReserveOf(uint64_t limit) {
  return std::min(limit / kReserveDivisor, kReservedDescriptorsMax);
}

// Returns the port of this side of a socket; 0 if it is none of IP.
uint16_t LocalPort(int socket_fd) {
  sockaddr_storage address = {};
  socklen_t length = sizeof(address);
  if (getsockname(socket_fd, reinterpret_cast<sockaddr*>(&address), &length) != 0) return 0;
  if (address.ss_family == AF_INET) {
    return ntohs(reinterpret_cast<const sockaddr_in*>(&address)->sin_port);
  }
  if (address.ss_family == AF_INET6) {
    return ntohs(reinterpret_cast<const sockaddr_in6*>(&address)->sin6_port);
  }
  return 0;
}

}  // namespace

void RaiseDescriptorLimit() {
  rlimit limit = {};
  SLIP_CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
  limit.rlim_cur = limit.rlim_max;
  // Where the system refuses, the process does with what it has.
  setrlimit(RLIMIT_NOFILE, &limit);
}

int DescriptorsForConnections(uint64_t limit) {
  const uint64_t count = limit - ReserveOf(limit);
  return static_cast<int>(std::min<uint64_t>(count, std::numeric_limits<int>::max()));
}

ConnectionAcceptor::ConnectionAcceptor(ListenSockets sockets, const ConnectionOptions& options)
    : options_(options),
      descriptor_limit_(DescriptorLimit()),
      port_(sockets.port()),
      path_(sockets.path()),
      stop_fd_(eventfd(0, EFD_CLOEXEC)),
      sockets_(std::move(sockets)) {
  SLIP_CHECK(stop_fd_ >= 0);
  SetDescriptorCountMax(options.descriptor_count_max);
}

ConnectionAcceptor::~ConnectionAcceptor() {
  Stop();
  close(stop_fd_);
}

void ConnectionAcceptor::Start(Take take) {
  SLIP_CHECK(!thread_.joinable());
  take_ = std::move(take);
  thread_ = std::thread([this] { Run(); });
}

void ConnectionAcceptor::Pause() {
  if (!thread_.joinable()) return;
  const uint64_t one = 1;
  SLIP_CHECK(write(stop_fd_, &one, sizeof(one)) == sizeof(one));
  thread_.join();
}

void ConnectionAcceptor::Stop() {
  Pause();
  sockets_.reset();
}

void ConnectionAcceptor::SetDescriptorCountMax(int count) {
  descriptor_count_max_ = std::min(count, DescriptorsForConnections(descriptor_limit_));
}

void ConnectionAcceptor::KeepRoomFor(const std::string& host) {
  absl::MutexLock lock(&mutex_);
  std::erase(expected_hosts_, host);
  expected_hosts_.push_back(host);
  if (expected_hosts_.size() > kExpectedHostsMax) expected_hosts_.pop_front();
}

ConnectionAcceptor::Use ConnectionAcceptor::CountConnections() const {
  Use use;
  use.room_count = VisitConnections([&use](int) { ++use.open_count; });
  return use;
}

void ConnectionAcceptor::CutStalled(absl::Duration stall_max) const {
  const auto stall_max_ms = static_cast<int>(absl::ToInt64Milliseconds(stall_max));
  VisitConnections([stall_max_ms](int connection_fd) {
    // These fail only for a connection that has ended already.
    setsockopt(connection_fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &stall_max_ms, sizeof(stall_max_ms));
    pollfd room = {.fd = connection_fd, .events = POLLOUT, .revents = 0};
    if (poll(&room, 1, /*timeout=*/0) == 0) shutdown(connection_fd, SHUT_WR);
  });
}

size_t ConnectionAcceptor::VisitConnections(
    absl::FunctionRef<void(int connection_fd)> visit) const {
  // Whoever was handed a connection closes it without a word, but the system knows which are open.
  size_t room_count = 0;
  const int count = descriptor_count_max_;
  std::vector<pollfd> descriptors;
  for (int fd = 0; fd < count; ++fd) {
    descriptors.push_back({.fd = fd, .events = 0, .revents = 0});
    if (descriptors.size() < kPolledMax && fd + 1 < count) continue;
    // One call finds those that are closed, which most are. If it fails, each is asked.
    (void)poll(descriptors.data(), descriptors.size(), /*timeout=*/0);
    for (const pollfd& each : descriptors) {
      sockaddr_storage peer = {};
      socklen_t length = sizeof(peer);
      const bool is_closed = (each.revents & POLLNVAL) != 0;
      if (!is_closed && getpeername(each.fd, reinterpret_cast<sockaddr*>(&peer), &length) == 0) {
        if ((port_ != 0 && LocalPort(each.fd) == port_) ||
            (!path_.empty() && SocketPathOf(each.fd) == path_))
          visit(each.fd);
      } else if (is_closed || errno == EBADF) {
        ++room_count;
      }
    }
    descriptors.clear();
  }
  return room_count;
}

void ConnectionAcceptor::Run() {
  std::vector<pollfd> events = {{.fd = stop_fd_, .events = POLLIN, .revents = 0}};
  for (const int listen_fd : sockets_->descriptors()) {
    events.push_back({.fd = listen_fd, .events = POLLIN, .revents = 0});
  }
  int system_error = 0;
  while (true) {
    // While no connection can be accepted, those that wait would wake the thread at once.
    const nfds_t watched_count = system_error != 0 && shortage_.has_value() ? 1 : events.size();
    const int ready_count =
        poll(events.data(), watched_count, shortage_.has_value() ? kRecheckPeriodMs : -1);
    if (ready_count < 0) continue;
    if (events.front().revents != 0) return;
    system_error = 0;
    for (size_t i = 1; i < events.size() && system_error == 0; ++i) {
      system_error = AcceptFrom(events[i].fd);
    }
    if (system_error != 0) {
      NoteShortage([system_error] {
        return absl::StrCat("new connections have to wait: ", std::strerror(system_error));
      });
    }
    EndShortageIfOver();
  }
}

int ConnectionAcceptor::AcceptFrom(int listen_fd) {
  for (int count = 0; count < kAcceptsPerTurnMax; ++count) {
    const int connection_fd = accept4(listen_fd, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (connection_fd >= 0 && !HasRoomFor(connection_fd)) {
      Refuse(connection_fd);
    } else if (connection_fd >= 0) {
      take_(connection_fd);
    } else if (errno == EAGAIN) {
      return 0;
    } else if (errno != EINTR && errno != ECONNABORTED) {
      return errno;
    }
  }
  return 0;
}

bool ConnectionAcceptor::HasRoomFor(int connection_fd) const {
  // It has the lowest number that was free: so many descriptors are open.
  const int excess = connection_fd - descriptor_count_max_;
  if (excess < 0) return true;
  if (std::cmp_greater_equal(excess, ReserveOf(descriptor_limit_) / kExpectedDivisor)) return false;
  const std::string host = HostOf(RemoteAddressOf(connection_fd));
  absl::MutexLock lock(&mutex_);
  return std::find(expected_hosts_.begin(), expected_hosts_.end(), host) != expected_hosts_.end();
}

void ConnectionAcceptor::Refuse(int connection_fd) {
  close(connection_fd);
  NoteShortage([this] { return WhyFull(); });
  ++shortage_->refused_count;
}

void ConnectionAcceptor::NoteShortage(absl::FunctionRef<std::string()> why) {
  if (!shortage_.has_value()) {
    shortage_.emplace();
    if (options_.on_event) {
      options_.on_event({.kind = ConnectionEvent::Kind::kRefusing, .message = why()});
    }
  }
  shortage_->last_at = SteadyNow();
}

void ConnectionAcceptor::EndShortageIfOver() {
  if (!shortage_.has_value()) return;
  if (SteadyNow() - shortage_->last_at < options_.calm_period) return;
  const int lowest_free = fcntl(stop_fd_, F_DUPFD_CLOEXEC, 0);
  if (lowest_free < 0) return;
  close(lowest_free);
  if (lowest_free >= descriptor_count_max_) return;
  if (options_.on_event) {
    options_.on_event({.kind = ConnectionEvent::Kind::kTakingAgain,
                       .message = absl::StrCat("new connections are taken again; ",
                                               shortage_->refused_count, " were refused")});
  }
  shortage_.reset();
}

std::string ConnectionAcceptor::WhyFull() const {
  const std::string open =
      absl::StrCat("new connections are refused: ", CountConnections().open_count, " are open, ");
  if (descriptor_count_max_ < DescriptorsForConnections(descriptor_limit_)) {
    return absl::StrCat(open, "as many as --connections-max allows; let idle clients go");
  }
  return absl::StrCat(open, "and of the ", descriptor_limit_, " files that the process may open ",
                      descriptor_limit_ - descriptor_count_max_,
                      " are kept for its own; let idle clients go, or raise that limit "
                      "(LimitNOFILE= of systemd, ulimit -Hn of a shell)");
}

}  // namespace slipstream::node
