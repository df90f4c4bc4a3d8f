// PeerClient: the transport to the other members, one gRPC channel each. It connects when it must,
// fails at once when a peer cannot be reached, and tries again within a second; then the peer's
// name may have become known, or have another address.
#ifndef SLIPSTREAM_NODE_RPC_PEER_CLIENT_H_
#define SLIPSTREAM_NODE_RPC_PEER_CLIENT_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "node/replica/peer_messages.h"
#include "node/replica/replica.h"
#include "node/threads/protocol_loop.h"
#include "node/tls/transport_security.h"

namespace slipstream::node {

// Whether calls get through to a peer.
enum class Link { kUp, kCut };

// Thread-safe.
class PeerClient final : public PeerTransport {
 public:
  // `endpoints` as ReplicaOptions::peers; `self` is who makes the calls. `security` must outlive
  // this; null: nothing is encrypted.
  PeerClient(const std::vector<std::string>& endpoints, PeerCaller self,
             const TransportSecurity* security);
  ~PeerClient() override;

  void Call(absl::string_view endpoint, PeerRequest request, absl::Duration timeout,
            Reply reply) override ABSL_LOCKS_EXCLUDED(mutex_);
  void SetPeers(const std::vector<std::string>& endpoints) override ABSL_LOCKS_EXCLUDED(mutex_);
  WireBytes bytes() const override {
    return {.request = request_bytes_, .response = response_bytes_};
  }

  // Cuts a link, so that calls to `endpoint` are UNAVAILABLE at once, or mends it. For `slipstreamd
  // demo`, which shows what a partition does; nothing else cuts links.
  void SetLink(absl::string_view endpoint, Link link) ABSL_LOCKS_EXCLUDED(mutex_);

  // Cancels what is under way and waits for its replies; later calls are CANCELLED. May be called
  // again; not from a reply.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);

  struct Connection;  // A channel and its stub.
  class PendingCall;  // One call, from its start to its reply.

 private:
  struct Peer {
    std::shared_ptr<Connection> connection;  // Shared with calls that begin.
    absl::Duration next_connection_at;       // By the steady clock: not replaced before.
    Link link = Link::kUp;
  };

  // Returns what a call to a peer goes over; UNAVAILABLE if it is none, or the link is cut. If the
  // connection has failed, so will the call, at once, and the next one gets a new one: gRPC would
  // look a name up again only after up to two minutes, and no argument changes that. A connection
  // whose certificates are outdated gets no further call.
  absl::StatusOr<std::shared_ptr<Connection>> ConnectionTo(absl::string_view endpoint)
      ABSL_LOCKS_EXCLUDED(mutex_);
  std::shared_ptr<PeerSecurity> NewSecurity() const {
    return security_ == nullptr ? nullptr : security_->ForPeer();
  }
  // Forgets a call and destroys it.
  void Remove(PendingCall* call) ABSL_LOCKS_EXCLUDED(mutex_);
  bool IsIdle() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
    return calls_.empty() && ending_count_ == 0;
  }

  const PeerCaller self_;
  const TransportSecurity* const security_;
  std::atomic<size_t> request_bytes_ = 0;
  std::atomic<size_t> response_bytes_ = 0;
  absl::Mutex mutex_;
  absl::flat_hash_map<std::string, Peer> peers_ ABSL_GUARDED_BY(mutex_);  // By endpoint.
  // With the endpoints that they go to.
  absl::flat_hash_map<PendingCall*, std::string> calls_ ABSL_GUARDED_BY(mutex_);
  size_t ending_count_ ABSL_GUARDED_BY(mutex_) = 0;  // Calls that are being destroyed.
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_PEER_CLIENT_H_
