// Server: a replica on the network. It gives the replica threads, the real clock and gRPC, and
// takes them away again in the right order. What the calls do: kv_service.h, admin_service.h,
// peer_service.h; how their answers wait for the disk: commit_queue.h.
#ifndef SLIPSTREAM_NODE_SERVER_H_
#define SLIPSTREAM_NODE_SERVER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/random.h"
#include "gossip/groups/group_news.h"
#include "gossip/marks/level.h"
#include "node/calls/served_call.h"
#include "node/edge/edge_options.h"
#include "node/peer/link.h"
#include "node/redis/format/port_options.h"
#include "node/replica/replica.h"
#include "node/rpc/callers.h"
#include "node/rpc/serving.h"
#include "node/service/service.h"
#include "node/sockets/connection_acceptor.h"
#include "node/sockets/endpoint.h"
#include "node/threads/call_gate.h"
#include "node/threads/callback_threads.h"
#include "node/threads/client_watch.h"
#include "node/threads/commit_queue.h"
#include "node/threads/heap_trimmer.h"
#include "node/threads/maintenance.h"
#include "node/threads/open_streams.h"
#include "node/threads/protocol_loop.h"
#include "node/threads/server_host.h"
#include "node/threads/snapshot_saver.h"
#include "node/threads/stall_watch.h"
#include "node/threads/worker_pool.h"
#include "node/tls/transport_security.h"
#include "storage/io/file_system.h"

namespace grpc {
class Channel;
class Server;
class Service;
}  // namespace grpc

namespace slipstream::node {

class PeerClient;
class PushLanes;
class DiskMonitor;
class LocalEdge;

// The longest message that a node takes unless it is told to take more. It holds any message of a
// peer, whatever that one's limits are; and it is above the limits on values and batches, so that
// those answer first and name themselves.
inline constexpr int kReceiveBytesMax = 9 << 20;

struct ServerOptions {
  Endpoint listen{.host = "127.0.0.1", .port = 7400};  // Port 0: a free one.
  bool has_port = true;                                // Else `listen` is not used.
  std::string socket_path;  // Of a Unix socket, whose clients need no certificate; may be empty.
  std::string data_directory = "./slipstream-data";
  ReplicaOptions replica;
  EdgeOptions edge;
  absl::optional<redis::PortOptions> redis;
  absl::Duration sync_interval = absl::Seconds(1);  // As CommitOptions::interval.
  gossip::Level write_level = gossip::Level::kOne;  // Of a write that names none.
  // A watcher that has been sent nothing for so long, and up to a quarter more, is sent its token.
  absl::Duration watch_progress_interval = absl::Seconds(4);
  // What the responses that wait for all watchers may hold. While they hold over half of it, a
  // watcher that has left its response for `watch_stall_max` is cancelled.
  size_t watch_bytes_max = 512 << 20;
  absl::Duration watch_stall_max = absl::Minutes(5);
  size_t grpc_bytes_max = 512 << 20;  // Memory of gRPC's for all connections together.
  ConnectionOptions connections;
  // A connection that is older takes no new calls: clients make another one, and notice nothing.
  absl::Duration connection_age_max = absl::Hours(1);
  int calls_per_connection_max = 1024;  // More wait in the client.
  int metadata_bytes_max = 16 << 10;    // Of a call.
  // gRPC refuses a longer one with RESOURCE_EXHAUSTED. No less than kReceiveBytesMax.
  int message_bytes_max = kReceiveBytesMax;
  // A connection that has not got through TLS and begun to speak HTTP/2 is closed after this.
  absl::Duration handshake_time_max = absl::Seconds(20);
  // The node's certificates, which must outlive the server; null: nothing is encrypted, and
  // everybody may do everything.
  TransportSecurity* security = nullptr;
  // Hears why a client was not let in. Must not block; may be empty.
  std::function<void(const absl::Status&)> on_client_refused;
  CallLimits calls;
  CallLimits admin_calls = {.calls_max = 64, .bytes_max = 16 << 20};
  WatchLimits transactions;
  // Of the calls with many responses: how long a client may leave one of them.
  WatchLimits listings = {.open_max = std::numeric_limits<size_t>::max(),
                          .idle_timeout = absl::Hours(1)};
  WorkerPoolOptions workers;
  // They wait for the disk when the key of a push or of a vote is cold.
  WorkerPoolOptions peer_workers = {.thread_count = 6};
  WorkerPoolOptions admin_workers = {.thread_count = 2};
  // Reads that wait for the disk: as many as a device likes to have at once.
  WorkerPoolOptions readers = {.thread_count = 16};
  WorkerPoolOptions writers = {.thread_count = 16};  // Likewise for writes.
  MaintenanceOptions maintenance;
  // How long Drain waits for calls under way.
  absl::Duration drain_timeout = absl::Seconds(5);
  // How long Drain goes on refusing calls on open connections once the port is closed. A refused
  // write can go to another node, while one that meets the end of its connection is in doubt.
  absl::Duration drain_linger = absl::Milliseconds(250);
};

// A client of gRPC's takes no longer message than this unless it is told to.
inline constexpr uint32_t kClientReceiveBytesDefault = 4 << 20;

// Thread-safe but for Drain.
class Server {
 public:
  using FailureHandler = absl::AnyInvocable<void(const absl::Status&)>;

  // Opens the replica, then listens. `fs` must outlive the server; `seed` is for what may be left
  // to chance. `on_failure` is called once, on any thread, if the engine fails: it must not block;
  // the process should then Drain and leave. Errors as Replica::Open, Resolve and
  // ListenSockets::Open.
  static absl::StatusOr<std::unique_ptr<Server>> Start(storage::FileSystem* fs,
                                                       const ServerOptions& options, uint64_t seed,
                                                       FailureHandler on_failure);
  // Drains if that was not done.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Takes no new calls, ends a snapshot that is being saved and makes all that was acknowledged
  // durable; waits for calls under way up to drain_timeout, closes the port, lingers, then cancels
  // what is left; makes the rest durable and closes the store. Returns what closing it returned.
  absl::Status Drain();
  // Lets Drain, now or later, cancel the calls under way at once, and not linger.
  void HurryDrain();

  // Takes up, of `options`, what can change while it serves: the peers, the interval of gossip, the
  // rate of the search for damage, and limits, but for those of a single connection.
  void TakeUp(const ServerOptions& options);

  // The address it listens on, with the port that was chosen.
  const Endpoint& endpoint() const { return endpoint_; }
  std::string address() const;  // That in words, or "unix:PATH" if it has no port.
  Replica& replica() { return *replica_; }
  // As PeerClient::SetLink.
  void SetLink(absl::string_view endpoint, Link link);
  const Maintenance& maintenance() const { return *maintenance_; }
  const CallGate& gate() const { return gate_; }
  const ClientWatch& transactions() const { return transactions_; }
  // Null: there is none.
  TransportSecurity* security() const { return options_.security; }
  // Returns a way to the services from within the process: see kOnBehalfMetadata. No call may begin
  // on it once Drain was called.
  std::shared_ptr<grpc::Channel> OpenLocalChannel() const;
  // What clients' calls work with, and what those of peers do.
  const Serving& serving() const { return serving_; }
  const Serving& peer_serving() const { return peer_serving_; }

 private:
  Server(const ServerOptions& options, uint64_t seed, FailureHandler on_failure);
  absl::Status Open(storage::FileSystem* fs);
  absl::Status Listen();
  void StartMirrors(uint64_t seed);
  absl::Status OpenRedisPort();
  // Tells the health service, the gates and the protocol what has changed.
  void FollowConditions();
  // Tells of the engine's failure, the first time.
  void ReportFailure(const absl::Status& status);

  const ServerOptions options_;
  base::Random rng_;  // Of Open, then of the protocol's thread.
  std::atomic<bool> failure_reported_ = false;
  FailureHandler on_failure_;
  Endpoint endpoint_;

  // Each uses those before it, so that they are destroyed in the opposite order.
  const Callers callers_;
  CallRecords call_records_;
  gossip::GroupNews group_news_;
  CallGate gate_;
  CallGate peer_gate_;
  CallGate admin_gate_;
  CallGate watcher_gate_;
  CallGate background_gate_;
  Turnstile background_reads_;
  OpenStreams streams_;
  ClientWatch transactions_;
  ClientWatch listings_;
  ClientWatch watchers_;
  std::unique_ptr<Replica> replica_;
  std::unique_ptr<SnapshotSaver> snapshots_;
  std::unique_ptr<PeerClient> peers_;
  std::unique_ptr<CommitQueue> commits_;
  std::unique_ptr<ProtocolLoop> protocol_;
  std::unique_ptr<Maintenance> maintenance_;
  std::unique_ptr<HeapTrimmer> trimmer_;
  std::unique_ptr<WorkerPool> workers_;
  std::unique_ptr<WorkerPool> readers_;
  std::unique_ptr<WorkerPool> writers_;
  std::unique_ptr<WorkerPool> peer_workers_;
  std::unique_ptr<WorkerPool> repair_workers_;
  std::unique_ptr<WorkerPool> root_workers_;
  std::unique_ptr<WorkerPool> admin_workers_;
  std::unique_ptr<WorkerPool> watcher_workers_;
  std::unique_ptr<WorkerPool> background_workers_;
  StallWatch stalls_;
  absl::optional<ServerHost> host_;
  const std::vector<storage::ListRange> mirrored_ = MirrorsOwnKeys(options_.edge.prefixes);
  Gaps gaps_;
  Service service_;
  std::unique_ptr<LocalEdge> edge_;
  std::unique_ptr<Fleet> fleet_;
  std::unique_ptr<ConditionBoard> conditions_;
  std::unique_ptr<redis::Port> redis_;
  Serving serving_;
  // The same, but with gates and workers that clients cannot fill: however busy they keep the node,
  // its peers and its operators still reach it.
  Serving peer_serving_;
  Serving admin_serving_;
  Serving background_serving_;
  std::unique_ptr<PushLanes> push_lanes_;
  std::vector<std::unique_ptr<grpc::Service>> services_;
  std::unique_ptr<grpc::Server> grpc_server_;
  std::unique_ptr<ConnectionAcceptor> acceptor_;
  std::unique_ptr<DiskMonitor> disk_monitor_;
  absl::optional<CallbackWaker> waker_;
  // As FollowConditions has last found them.
  bool is_ready_ = true;
  gossip::DiskState disk_ = gossip::DiskState::kSound;
  bool drained_ = false;
};

// Process-wide, before anything else of gRPC's. Keeps its own words out of stderr, but for an
// operator who set GRPC_VERBOSITY; and keeps it from shutting down when its last object goes, which
// may wait ten seconds for a thread of its own that polls: the process's end needs no such wait.
void SetUpGrpc();

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVER_H_
