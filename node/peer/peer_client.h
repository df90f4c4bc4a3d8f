// PeerClient: the transport to the other members, one gRPC channel each. It connects when it must,
// fails at once when a peer cannot be reached, and tries again within a second; then the peer's
// name may have become known, or have another address. A call that loses its connection is repeated
// once within its timeout, unless it is a forwarded one. A peer that has opened a back channel is
// called through that instead.
#ifndef SLIPSTREAM_NODE_PEER_PEER_CLIENT_H_
#define SLIPSTREAM_NODE_PEER_PEER_CLIENT_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "gossip/contact.h"
#include "node/messages/peer_messages.h"
#include "node/peer/back_channel_keeper.h"
#include "node/peer/back_channels.h"
#include "node/peer/link.h"
#include "node/peer/link_speed.h"
#include "node/peer/peer_connection.h"
#include "node/peer/push_streams.h"
#include "node/replica/calls.h"
#include "node/replica/replica.h"
#include "node/replica/replica_types.h"
#include "node/rpc/serving.h"
#include "node/threads/protocol_loop.h"
#include "node/tls/transport_security.h"

namespace slipstream::node {

// Thread-safe.
class PeerClient final : public PeerTransport {
 public:
  // It begins without contacts. `self` is who makes the calls. `security` must outlive
  // this; null: nothing is encrypted.
  PeerClient(PeerCaller self, const TransportSecurity* security);
  ~PeerClient() override;

  void Call(PeerCall call, Reply reply) override ABSL_LOCKS_EXCLUDED(mutex_);
  void SetContacts(const std::vector<gossip::Contact>& contacts) override
      ABSL_LOCKS_EXCLUDED(mutex_);
  WireBytes bytes() const override {
    return {.request = request_bytes_, .response = response_bytes_};
  }

  // Those that others open to this node, for PeerService.
  BackChannels& back_channels() { return back_channels_; }
  // From now on keeps a back channel open to each contact that needs one: BackChannelKeeper::Start.
  void KeepBackChannels(const Serving* serving) { keeper_.Start(serving); }

  // Ends those, when the calls that have come by them are answered.
  void CloseBackChannels() { keeper_.Stop(); }

  // Cuts a link, so that calls to `endpoint` are UNAVAILABLE at once, or mends it. For `slipstreamd
  // demo`, which shows what a partition does; nothing else cuts links.
  void SetLink(absl::string_view endpoint, Link link) ABSL_LOCKS_EXCLUDED(mutex_);

  // Cancels what is under way, waits for its replies and ends all back channels; later calls are
  // CANCELLED. May be called again; not from a reply.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);

  class PendingCall;  // One attempt at a call, from its start to its end.

  // Which connection a call takes. Gossip has its own only while the link is slow.
  enum class Lane { kMain, kGossip };

 private:
  struct Line {
    std::shared_ptr<PeerConnection> connection;  // Shared with calls.
    absl::Duration next_connection_at;           // By the steady clock: not replaced before.
  };
  struct Peer {
    Line main;  // Without a connection if the peer has no address.
    Line gossip;
    LinkSpeed speed;
    gossip::NodeId admitted = 0;
  };

  // Returns Contact::admitted of `endpoint`, or why it may not be called.
  absl::StatusOr<gossip::NodeId> AdmittedAt(absl::string_view endpoint) ABSL_LOCKS_EXCLUDED(mutex_);
  // Makes a call over this node's own connection.
  void Dial(PeerCall call, Reply reply) ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns `reply`, which also makes `connection` that of `endpoint` if the call was answered.
  Reply Adopting(std::string endpoint, std::shared_ptr<PeerConnection> connection, Reply reply)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Gives a bulk call or an exchange of roots the time that its link needs. Returns `reply`, which
  // also tells the peer's LinkSpeed how the call has ended.
  Reply Timed(PeerCall& call, Reply reply) ABSL_LOCKS_EXCLUDED(mutex_);
  // Runs `use` under the lock, unless `endpoint` is no contact's.
  void UseSpeed(absl::string_view endpoint, absl::FunctionRef<void(LinkSpeed&)> use)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Sends a push on a stream. A single call follows if that is lost.
  void Push(const PeerCall& call, const std::shared_ptr<PeerConnection>& connection, Reply reply)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns the own connection; UNAVAILABLE if the endpoint is no contact's, or no address. If the
  // connection has failed, so will the call, at once, and the next one gets a new one: gRPC would
  // look a name up again only after up to two minutes, and no argument changes that. A connection
  // whose certificates are outdated gets no further call.
  absl::StatusOr<std::shared_ptr<PeerConnection>> ConnectionTo(absl::string_view endpoint,
                                                               Lane lane)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Sends a call, and owns it until Remove.
  void Start(PendingCall* call, const PeerConnection& connection) ABSL_LOCKS_EXCLUDED(mutex_);
  // Forgets a call and destroys it.
  void Remove(PendingCall* call) ABSL_LOCKS_EXCLUDED(mutex_);
  bool IsIdle() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
    return calls_.empty() && ending_count_ == 0;
  }

  const PeerCaller self_;
  const TransportSecurity* const security_;
  std::atomic<size_t> request_bytes_ = 0;
  std::atomic<size_t> response_bytes_ = 0;
  BackChannels back_channels_;
  BackChannelKeeper keeper_;
  PushStreams push_streams_;
  absl::Mutex mutex_;
  absl::flat_hash_map<std::string, Peer> peers_ ABSL_GUARDED_BY(mutex_);  // By endpoint.
  absl::flat_hash_set<std::string> cut_endpoints_ ABSL_GUARDED_BY(mutex_);
  // With the endpoints that they go to.
  absl::flat_hash_map<PendingCall*, std::string> calls_ ABSL_GUARDED_BY(mutex_);
  size_t ending_count_ ABSL_GUARDED_BY(mutex_) = 0;  // Calls that are being destroyed.
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_PEER_CLIENT_H_
