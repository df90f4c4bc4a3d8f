// Port: where a node listens for Redis clients. It spreads them over its loops. See docs/redis.md.
#ifndef SLIPSTREAM_NODE_REDIS_PORT_PORT_H_
#define SLIPSTREAM_NODE_REDIS_PORT_PORT_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "gossip/condition.h"
#include "gossip/groups/group_news.h"
#include "node/calls/access_log.h"
#include "node/redis/commands/shared.h"
#include "node/redis/format/port_options.h"
#include "node/redis/group/group.h"
#include "node/sockets/connection_acceptor.h"
#include "node/threads/call_gate.h"
#include "node/tls/transport_security.h"

namespace slipstream::node::redis {

// Thread-safe, but for Dismiss and Stop.
class Port {
 public:
  // What it shares with the node's other ports. All must outlive it.
  struct Node {
    const Service* service = nullptr;
    CallGate* gate = nullptr;
    AccessLog* access_log = nullptr;
    const TransportSecurity* security = nullptr;  // Null: no TLS.
    gossip::GroupNews* group_news = nullptr;
    std::string listen_host;  // Of --listen.
    ConnectionOptions connections;
    absl::Duration handshake_time_max;
  };

  // Errors as Resolve, ListenSockets::Open and ReadUsers.
  static absl::StatusOr<std::unique_ptr<Port>> Open(const PortOptions& options, const Node& node);
  ~Port();

  // Hands over to a standby, if the node is the active one of a group. Then it takes no more
  // connections, and serves the open ones for a moment, so that most can be closed
  // between two commands. Clients notice that, and connect again. Then it reads no more.
  //
  // A node without a group cannot hand over to the active node of one, and its first refused
  // connection would send the clients there. So beside a group it listens until Stop is done.
  void Dismiss();
  // Also waits for the commands under way, and briefly until the members have their writes. Both
  // may be called again.
  void Stop();

  // After Stop: whether its last writes may be on no other member.
  bool keeps_last_writes() const { return keeps_last_writes_; }

  // Reads the users file again, and returns whether it has changed. After an error the users stay.
  bool RefreshUsers() ABSL_LOCKS_EXCLUDED(mutex_);
  // That error, once it has come twice in a row: before that, somebody may be copying the file.
  std::string users_problem() const ABSL_LOCKS_EXCLUDED(mutex_);

  // With the ports that were chosen.
  const PortOptions& options() const { return options_; }
  const PortCounts& counts() const;
  Group* group() const;  // Null without one.
  std::vector<Notice> notices() const;
  // A further one, which names a key, and so is not for the log.
  absl::optional<Notice> shared_collection() const;
  // As Standing::Complete.
  void Complete(gossip::Fitness& fitness) const;
  // As ConnectionAcceptor::SetDescriptorCountMax.
  void SetDescriptorCountMax(int count);

 private:
  class Threads;

  explicit Port(PortOptions options);
  // Adds an acceptor, and gives `endpoint` the port that was chosen.
  absl::Status Listen(Endpoint& endpoint, const ConnectionOptions& connections);
  std::shared_ptr<const Users> users() const ABSL_LOCKS_EXCLUDED(mutex_);

  PortOptions options_;
  mutable absl::Mutex mutex_;
  std::shared_ptr<const Users> users_ ABSL_GUARDED_BY(mutex_);
  absl::Status users_error_ ABSL_GUARDED_BY(mutex_);
  bool is_users_error_repeated_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_dismissed_ = false;
  bool is_stopped_ = false;
  bool keeps_last_writes_ = false;
  std::unique_ptr<Threads> threads_;
  std::vector<std::unique_ptr<ConnectionAcceptor>> acceptors_;  // The second is the plain one.
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_PORT_PORT_H_
