// ListenSockets: where a node takes connections, one socket for each address of its endpoint. It
// has all of them or none: were one left to another process, clients of the same name would reach
// now this one, now that.
#ifndef SLIPSTREAM_NODE_SOCKETS_LISTEN_SOCKETS_H_
#define SLIPSTREAM_NODE_SOCKETS_LISTEN_SOCKETS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "node/sockets/endpoint.h"

namespace slipstream::node {

// A connection ends when its other side has taken nothing of what it was sent for so long. The
// kernel counts a reader that pauses like one that has vanished, so no protocol on these sockets
// may promise its clients a longer silence.
inline constexpr absl::Duration kUnacknowledgedMax = absl::Seconds(60);

// Thread-compatible. Closes its sockets when it is destroyed.
class ListenSockets {
 public:
  // Listens at all of `addresses`, which Resolve has returned for `endpoint`. Port 0: one that is
  // free at all of them. 0.0.0.0 stands for IPv4, [::] for IPv6 and IPv4. An address that this
  // machine does not have is left out if there is another: nobody can be reached there either.
  // Errors are in words for an operator. ALREADY_EXISTS: an address is taken, and which one it is;
  // PERMISSION_DENIED: the port is privileged; FAILED_PRECONDITION: this machine has none of them.
  static absl::StatusOr<ListenSockets> Open(const Endpoint& endpoint,
                                            const std::vector<SocketAddress>& addresses);
  ListenSockets() = default;  // Has none.
  ListenSockets(ListenSockets&&) = default;
  ~ListenSockets();

  // Also listens at a Unix socket, which its user and group may use. It replaces the file that a
  // crash has left, and removes its own at the end. Errors as Open.
  absl::Status AddUnix(const std::string& path);

  // Non-blocking. What is accepted from them sends without delay and is given up after
  // kUnacknowledgedMax.
  const std::vector<int>& descriptors() const { return descriptors_; }
  uint16_t port() const { return port_; }
  const std::string& path() const { return path_; }  // Empty without a Unix socket.

 private:
  explicit ListenSockets(const Endpoint& endpoint) : endpoint_(endpoint), port_(endpoint.port) {}
  absl::Status Add(SocketAddress address);
  absl::Status AddAll(const std::vector<SocketAddress>& addresses);

  Endpoint endpoint_;  // For messages.
  uint16_t port_ = 0;  // 0 until the first socket has got one.
  std::string path_;
  std::vector<int> descriptors_;
};

// Returns the path of the Unix socket that a connection has come to; empty if it is of another
// kind.
std::string SocketPathOf(int connection_fd);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SOCKETS_LISTEN_SOCKETS_H_
