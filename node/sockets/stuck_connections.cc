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

#include "absl/strings/numbers.h"
#include "node/sockets/endpoint.h"

namespace slipstream::node {
namespace {

// So much takes a slow link a while, even if it loses nothing.
constexpr int kBacklogBytesMin = 64 << 10;

bool IsStuck(int socket, uint16_t port) {
  // Both families have the port at the same place.
  sockaddr_in6 peer{};
  tcp_info info{};
  socklen_t peer_size = sizeof peer;
  socklen_t info_size = sizeof info;
  int queued_bytes = 0;
  return ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &info_size) == 0 &&
         ::getpeername(socket, reinterpret_cast<sockaddr*>(&peer), &peer_size) == 0 &&
         ntohs(peer.sin6_port) == port && ::ioctl(socket, SIOCOUTQ, &queued_bytes) == 0 &&
         queued_bytes >= (info.tcpi_backoff > 0 ? 1 : kBacklogBytesMin);
}

}  // namespace

// gRPC does not tell its sockets.
void ResetStuckConnections(const std::string& endpoint) {
  const uint16_t port = ParseEndpoint(endpoint).value_or(Endpoint()).port;
  std::error_code error;
  for (std::filesystem::directory_iterator each("/proc/self/fd", error), end; each != end;
       each.increment(error)) {
    int number = 0;
    if (!absl::SimpleAtoi(each->path().filename().string(), &number) || !IsStuck(number, port))
      continue;
    // Another thread may close that number and use it anew, so a copy is looked at again.
    const int socket = ::fcntl(number, F_DUPFD_CLOEXEC, 0);
    if (socket < 0) continue;
    const sockaddr nobody{.sa_family = AF_UNSPEC};
    if (IsStuck(socket, port)) static_cast<void>(::connect(socket, &nobody, sizeof nobody));
    ::close(socket);
  }
}

}  // namespace slipstream::node
