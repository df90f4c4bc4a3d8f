// Connection: moves bytes between a ClientSocket and its Conversation. Commands run no faster than
// the client reads their replies.
#ifndef SLIPSTREAM_NODE_REDIS_PORT_CONNECTION_H_
#define SLIPSTREAM_NODE_REDIS_PORT_CONNECTION_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/redis/conversation.h"
#include "node/redis/port/client_socket.h"
#include "node/redis/port/event_loop.h"

namespace slipstream::node::redis {

// What the connections of a loop share. Not thread-safe; owned by a ClientLoop.
struct ConnectionParts {
  PortParts* port = nullptr;
  event_base* events = nullptr;
  PostToLoop post;
  const TransportSecurity* security = nullptr;  // Null without TLS, as the next two.
  std::unique_ptr<TlsSessions> sessions = {};
  std::function<void(Then)> run_on_handshake_thread = {};
  std::function<void(int64_t id)> on_closed;  // It must destroy the connection, but not at once.
  // Is told what a connection holds of requests and replies, whenever that changes.
  std::function<void(int64_t id, size_t bytes)> on_held;
  std::vector<char> read_buffer = std::vector<char>(256 << 10);
};

// Not thread-safe; owned by a ClientLoop.
class Connection {
 public:
  enum class Transport { kPlain, kTls };

  // Owns `socket_fd`.
  Connection(ConnectionParts* parts, int64_t id, int socket_fd, Transport transport);

  // Reads no more, and closes when all that it has read is answered.
  void Drain();
  // Does that if nothing has come or gone since the last call.
  void DrainIfQuiet();
  // Does that if the client relies on the node being active.
  void DrainIfNeedsActiveNode();
  // Sends `event` if the client has subscribed to it.
  void Publish(const SentinelEvent& event);
  // Closes as soon as no command is under way.
  void Abort();
  // Does that if the client has not said who it is within `time_max`.
  void AbortIfStranger(absl::Duration time_max);

 private:
  void Receive();
  // Lends the socket to another thread for a step of the handshake.
  void ShakeHands();
  void Take(absl::string_view bytes);
  // Runs a turn if one is due.
  void Serve();
  // After a stall: runs nothing until the node is awake, and so knows who has hung up.
  void Hold();
  // Likewise until the group has settled on its active node.
  void HoldForGroup();
  void Release();
  void EndTurn();
  void Send();
  bool is_idle() const;
  // Whether the client has so many replies to read that its further commands wait.
  bool is_congested() const;
  bool awaits_input() const;
  bool is_turn_due() const;
  // Waits for what can let it go on, or closes.
  void Settle();

  ConnectionParts& parts_;
  const int64_t id_;
  ClientSocket socket_;
  Conversation conversation_;
  Event readable_;
  Event writable_;
  std::list<std::string> early_input_;  // What was read while no command could run.
  size_t early_bytes_ = 0;
  std::string output_;
  std::string messages_;   // Published during a turn. They follow its replies.
  size_t sent_bytes_ = 0;  // Of `output_`.
  size_t held_bytes_ = 0;
  size_t conversation_bytes_ = 0;
  absl::optional<absl::Duration> stranger_since_;  // By the steady clock.
  bool is_quiet_ = false;
  bool reads_ = true;
  bool is_aborted_ = false;
  bool is_held_ = false;
  bool is_socket_lent_ = false;
  bool is_turn_posted_ = false;
  bool is_closed_ = false;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_PORT_CONNECTION_H_
