// Endpoint: HOST:PORT, as in --listen and --peers, and the addresses that it stands for.
#ifndef SLIPSTREAM_NODE_SOCKETS_ENDPOINT_H_
#define SLIPSTREAM_NODE_SOCKETS_ENDPOINT_H_

#include <sys/socket.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::node {

struct Endpoint {
  std::string host;  // A name or an address, an IPv6 one without its brackets.
  uint16_t port = 0;
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

// Parses "host:port", "1.2.3.4:port" or "[::1]:port". INVALID_ARGUMENT saying what is wrong with
// it.
absl::StatusOr<Endpoint> ParseEndpoint(absl::string_view text);

// Returns what ParseEndpoint reads.
std::string ToString(const Endpoint& endpoint);

// An address as the socket functions take it.
struct SocketAddress {
  sockaddr_storage storage = {};
  socklen_t length = 0;
};

// Returns the other side of a connection; an address of no family if it has gone. One of IPv4 that
// has come to a socket of IPv6 is returned as what it is.
SocketAddress RemoteAddressOf(int connection_fd);
// Whether the other side has closed a connection, or its sending half. What it sent may be unread.
bool HasHungUp(int connection_fd);

// Returns "10.0.0.1" or "::1"; nothing for an address of no family.
std::string HostOf(const SocketAddress& address);

bool IsLoopback(const SocketAddress& address);

// Returns the addresses that `endpoint` stands for, each once: one, unless its host is a name. May
// block on a look-up of the name. NOT_FOUND if it has no address.
absl::StatusOr<std::vector<SocketAddress>> Resolve(const Endpoint& endpoint);

enum class Reach { kLoopback, kNetwork };

// Returns whether only this machine can reach `host`: all its addresses are loopback. Otherwise as
// Resolve.
absl::StatusOr<Reach> ReachOf(const std::string& host);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SOCKETS_ENDPOINT_H_
