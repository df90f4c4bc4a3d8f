#include "node/edge/socket_traffic.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <filesystem>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "node/sockets/endpoint.h"

namespace slipstream::node {
namespace {

// The beginning of the kernel's tcp_info. That of the C library ends before these fields.
struct TcpTraffic {
  char earlier_fields[120];
  uint64_t acknowledged_bytes;
  uint64_t received_bytes;
};

bool LeadsTo(int descriptor, const Endpoint& endpoint) {
  const SocketAddress address = RemoteAddressOf(descriptor);
  // Both families have their port in this place.
  const uint16_t port = ntohs(reinterpret_cast<const sockaddr_in&>(address.storage).sin_port);
  return port == endpoint.port && HostOf(address) == endpoint.host;
}

uint64_t BytesOfSocket(int descriptor) {
  TcpTraffic traffic = {};
  socklen_t length = sizeof(traffic);
  if (getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &traffic, &length) != 0) return 0;
  return traffic.acknowledged_bytes + traffic.received_bytes;
}

}  // namespace

uint64_t CountSocketBytes(absl::string_view peer) {
  const absl::StatusOr<Endpoint> wanted = ParseEndpoint(
      absl::StrReplaceAll(peer, {{"ipv4:", ""}, {"ipv6:", ""}, {"%5B", "["}, {"%5D", "]"}}));
  if (!wanted.ok()) return 0;
  uint64_t bytes = 0;
  std::error_code error;
  std::filesystem::directory_iterator entry("/proc/self/fd", error);
  for (; !error && entry != std::filesystem::directory_iterator(); entry.increment(error)) {
    int descriptor = 0;
    if (absl::SimpleAtoi(entry->path().filename().string(), &descriptor) &&
        LeadsTo(descriptor, *wanted)) {
      bytes += BytesOfSocket(descriptor);
    }
  }
  return bytes;
}

}  // namespace slipstream::node
