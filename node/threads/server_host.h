// ServerHost: the Host of a running server. It gives node/service the real clock, the commit queue,
// the pool of readers and the transport to the peers.
#ifndef SLIPSTREAM_NODE_THREADS_SERVER_HOST_H_
#define SLIPSTREAM_NODE_THREADS_SERVER_HOST_H_

#include <utility>

#include "node/replica/replica.h"
#include "node/service/host.h"
#include "node/threads/commit_queue.h"
#include "node/threads/protocol_loop.h"
#include "node/threads/real_clock.h"
#include "node/threads/stall_watch.h"
#include "node/threads/worker_pool.h"
#include "node/threads/write_shares.h"

namespace slipstream::node {

// Thread-safe.
class ServerHost final : public Host {
 public:
  // All must outlive the calls of clients.
  struct Parts {
    Replica* replica = nullptr;
    CommitQueue* commits = nullptr;
    WorkerPool* readers = nullptr;
    WorkerPool* writers = nullptr;
    PeerTransport* peers = nullptr;
    ProtocolLoop* protocol = nullptr;
    StallWatch* stalls = nullptr;
  };
  explicit ServerHost(const Parts& parts) : parts_(parts) {}

  absl::Time Now() override;
  // The wait ends with OUTCOME_UNKNOWN once the disk hangs, as a client may have no deadline.
  void RunWhenDurable(storage::Lsn lsn, Then then) override;
  void RunOnReader(Then then) override;
  void RunOnWriter(Then then) override;
  void CallPeer(PeerCall call,
                absl::AnyInvocable<void(absl::StatusOr<PeerResponse>)> on_reply) override;
  void OnStreamed(uint64_t bytes) override;
  void OnWritten(absl::Span<const storage::Mutation> mutations, storage::Atomicity atomicity,
                 const storage::WriteResult& result) override;
  void WakeProtocol() override { parts_.protocol->Wake(); }
  absl::Duration TimeAwake() override { return parts_.stalls->TimeAwake(Uptime()); }
  void RunWhenAwake(Then then) override { parts_.stalls->RunWhenAwake(std::move(then)); }
  bool WritesMuch(absl::string_view connection, uint64_t bytes) override {
    return shares_.Charge(connection, bytes, SteadyNow());
  }

 private:
  const Parts parts_;
  WriteShares shares_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_SERVER_HOST_H_
