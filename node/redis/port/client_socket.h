// ClientSocket: the bytes of a client's socket, through TLS if it has a session.
#ifndef SLIPSTREAM_NODE_REDIS_PORT_CLIENT_SOCKET_H_
#define SLIPSTREAM_NODE_REDIS_PORT_CLIENT_SOCKET_H_

#include <cstddef>

#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "node/http/tls_sessions.h"

namespace slipstream::node::redis {

// Not thread-safe. It never waits.
class ClientSocket {
 public:
  // Owns both. `session` may be null.
  ClientSocket(int socket_fd, ssl_st* session);
  ClientSocket(const ClientSocket&) = delete;
  ClientSocket& operator=(const ClientSocket&) = delete;
  ~ClientSocket();

  bool needs_handshake() const { return needs_handshake_; }
  // Takes the handshake as far as it goes without the client, which costs much CPU time. Returns
  // false if it has failed.
  bool ShakeHands();

  // These come after the handshake. They return how many bytes they have moved, perhaps 0; nothing
  // at the end of that direction. What does not fit into `buffer`, of at least 16 KiB, leaves the
  // socket readable.
  absl::optional<size_t> Read(absl::Span<char> buffer);
  absl::optional<size_t> Write(absl::string_view bytes);

  // Whether ShakeHands or Read is to be called when the socket takes bytes.
  bool read_needs_room() const { return read_needs_room_; }
  // Empty before the handshake is over.
  const ShownCertificate& shown() const { return shown_; }

 private:
  absl::optional<size_t> ReadRecords(absl::Span<char> buffer);
  // Returns false, and tells the client, if that does not speak TLS.
  bool CheckFirstByte();

  const int socket_fd_;
  ssl_st* const session_;
  ShownCertificate shown_;
  bool has_begun_ = false;
  bool needs_handshake_ = session_ != nullptr;
  bool read_needs_room_ = false;
  bool has_ended_ = false;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_PORT_CLIENT_SOCKET_H_
