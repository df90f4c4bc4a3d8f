// Serving: what the gRPC services work with. The server owns the parts; the services share them.
#ifndef SLIPSTREAM_NODE_RPC_SERVING_H_
#define SLIPSTREAM_NODE_RPC_SERVING_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "gossip/groups/group_news.h"
#include "grpcpp/server_context.h"
#include "grpcpp/support/status.h"
#include "node/calls/method.h"
#include "node/calls/served_call.h"
#include "node/replica/replica.h"
#include "node/rpc/callers.h"
#include "node/service/service.h"
#include "node/sockets/connection_acceptor.h"
#include "node/threads/call_gate.h"
#include "node/threads/client_watch.h"
#include "node/threads/commit_queue.h"
#include "node/threads/open_streams.h"
#include "node/threads/protocol_loop.h"
#include "node/threads/snapshot_saver.h"
#include "node/threads/turnstile.h"
#include "node/threads/worker_pool.h"
#include "storage/engine.h"
#include "storage/engine/write_stream.h"
#include "storage/entry.h"
#include "storage/precondition.h"

namespace slipstream::node {

class ConditionBoard;
class Edge;
class Fleet;
namespace redis {
class Port;
}  // namespace redis

// Thread-safe. The parts must outlive all calls.
struct Serving {
  const Service* service = nullptr;
  Replica* replica = nullptr;
  CommitQueue* commits = nullptr;
  const Callers* callers = nullptr;
  CallGate* gate = nullptr;
  WorkerPool* workers = nullptr;         // For what takes long.
  WorkerPool* repair_workers = nullptr;  // See WorkersFor.
  WorkerPool* root_workers = nullptr;    // Likewise.
  PeerTransport* peers = nullptr;
  OpenStreams* streams = nullptr;
  ClientWatch* transactions = nullptr;
  ClientWatch* listings = nullptr;  // Calls with many responses.
  // Of the calls of Watch, so that however many there are, they keep no other call out.
  CallGate* watcher_gate = nullptr;
  WorkerPool* watcher_workers = nullptr;
  ClientWatch* watchers = nullptr;
  absl::Duration watch_stall_max;  // As that of ServerOptions.
  // The same parts with a gate and workers of their own, for what a fleet of edges asks all at
  // once.
  const Serving* background = nullptr;
  Turnstile* background_reads = nullptr;  // Weighs the keys of a MultiGet.
  Edge* edge = nullptr;                   // Null unless the node mirrors a prefix.
  Fleet* fleet = nullptr;
  redis::Port* redis = nullptr;  // Null without --redis-listen.
  gossip::GroupNews* group_news = nullptr;
  ConditionBoard* conditions = nullptr;
  SnapshotSaver* snapshots = nullptr;
  CallRecords* records = nullptr;
  ConnectionAcceptor* connections = nullptr;
  std::string listen_address;
  std::string data_directory;
  absl::Duration started_at;  // On the steady clock.

  // Returns where a long call runs. Pushes and votes never queue behind a repair's search of the
  // store, and the exchanges that detect failures queue behind neither.
  WorkerPool& WorkersFor(Method method) const;

  // As Replica::Answer, at the wall clock's time. Also sees to it that what was written gets to the
  // disk and to the peers.
  absl::StatusOr<PeerResponse> Answer(PeerRequest request, const PeerCaller& caller,
                                      size_t request_bytes, storage::Lsn* lsn) const;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_SERVING_H_
