#include "node/sockets/stuck_connections.h"

#include <fcntl.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <filesystem>
#include <system_error>

#include "absl/functional/function_ref.h"
#include "absl/strings/numbers.h"
#include "node/sockets/endpoint.h"

namespace slipstream::node {
namespace {

// So much takes a slow link a while, even if it loses nothing.
constexpr int kBacklogBytesMin = 64 << 10;

bool LeadsTo(int socket, uint16_t port) {
  // Both families have the port at the same place.
  sockaddr_in6 peer{};
  socklen_t peer_size = sizeof peer;
  return ::getpeername(socket, reinterpret_cast<sockaddr*>(&peer), &peer_size) == 0 &&
         (peer.sin6_family == AF_INET || peer.sin6_family == AF_INET6) &&
         ntohs(peer.sin6_port) == port;
}

bool IsStuck(int socket) {
  tcp_info info{};
  socklen_t info_size = sizeof info;
  int queued_bytes = 0;
  return ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &info_size) == 0 &&
         ::ioctl(socket, SIOCOUTQ, &queued_bytes) == 0 &&
         queued_bytes >= (info.tcpi_backoff > 0 ? 1 : kBacklogBytesMin);
}

// gRPC does not tell its sockets.
void VisitConnections(const std::string& endpoint, absl::FunctionRef<void(int socket)> visit) {
  const uint16_t port = ParseEndpoint(endpoint).value_or(Endpoint()).port;
  std::error_code error;
  for (std::filesystem::directory_iterator each("/proc/self/fd", error), end; each != end;
       each.increment(error)) {
    int number = 0;
    if (!absl::SimpleAtoi(each->path().filename().string(), &number) || !LeadsTo(number, port))
      continue;
    // Another thread may close that number and use it anew, so a copy is looked at again.
    const int socket = ::fcntl(number, F_DUPFD_CLOEXEC, 0);
    if (socket < 0) continue;
    if (LeadsTo(socket, port)) visit(socket);
    ::close(socket);
  }
}

}  // namespace

void ResetStuckConnections(const std::string& endpoint) {
  VisitConnections(endpoint, [](int socket) {
    const sockaddr nobody{.sa_family = AF_UNSPEC};
    if (IsStuck(socket)) static_cast<void>(::connect(socket, &nobody, sizeof nobody));
  });
}

void ResetConnectionsAtClose(const std::string& endpoint) {
  VisitConnections(endpoint, [](int socket) {
    const linger at_once{.l_onoff = 1, .l_linger = 0};
    ::setsockopt(socket, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  });
}

}  // namespace slipstream::node
