// BackChannels: the streams that members which cannot be called have opened to this node, and the
// calls that this node makes through them. Their other end: back_channel_keeper.h.
//
// A stream holds no place at a gate, so a node that drains can call through it to the last. It also
// outlasts the greatest age of its connection, which only keeps new calls off.
#ifndef SLIPSTREAM_NODE_PEER_BACK_CHANNELS_H_
#define SLIPSTREAM_NODE_PEER_BACK_CHANNELS_H_

#include <cstddef>
#include <cstdint>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "gossip/node_summary.h"
#include "grpcpp/server_context.h"
#include "grpcpp/support/server_callback.h"
#include "node/peer/back_channel_call.h"
#include "node/rpc/serving.h"
#include "node/threads/protocol_loop.h"
#include "node/threads/steady_condition.h"
#include "node/wire/wire.h"

namespace slipstream::node {

// Streams of nodes that are not admitted: they may know of an epoch before this node does.
inline constexpr size_t kBackChannelStrangersMax = 8;
// Of one stream: the calls without an answer, and the bytes of those that wait to be sent.
inline constexpr size_t kBackChannelCallsMax = 4096;
inline constexpr size_t kBackChannelUnsentBytesMax = 4 * kPeerMessageBytesMax;

// Thread-safe.
class BackChannels {
 public:
  using Reactor = grpc::ServerBidiReactor<BackAnswer, BackCall>;

  // `self` is who makes the calls.
  explicit BackChannels(PeerCaller self) : self_(std::move(self)) {}
  ~BackChannels() { Stop(); }

  // Takes a stream, in place of an older one of its node. Refuses it as any call of a peer is
  // refused; with INVALID_ARGUMENT if it names no node; with RESOURCE_EXHAUSTED (TOO_BUSY) beyond
  // kBackChannelStrangersMax. `serving` must outlive it.
  Reactor* Take(const Serving* serving, grpc::CallbackServerContext* context)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // Says whose streams are always taken. Ends that of a node which is no longer among them, and
  // cancels its calls.
  void SetAdmitted(absl::flat_hash_set<gossip::NodeId> nodes) ABSL_LOCKS_EXCLUDED(mutex_);

  bool IsOpen(gossip::NodeId node) const ABSL_LOCKS_EXCLUDED(mutex_);

  // As PeerTransport::Call, through the stream of `node`. UNAVAILABLE if there is none, or it
  // breaks; RESOURCE_EXHAUSTED (TOO_BUSY) beyond its bounds.
  void Call(gossip::NodeId node, const PeerCall& call, PeerTransport::Reply reply)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // Ends all streams, cancels their calls and waits for the replies; takes no more. May be called
  // again; not from a reply.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  class Stream;
  class Afterwards;

  // Returns whether a stream of `node` may be taken.
  absl::Status CheckRoom(gossip::NodeId node) const ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  // The thread: ends the calls whose time is up.
  void RunTimer() ABSL_LOCKS_EXCLUDED(mutex_);

  bool HasNoStream() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) { return streams_.empty(); }

  const PeerCaller self_;
  mutable absl::Mutex mutex_;  // Of the streams too.
  absl::flat_hash_set<gossip::NodeId> admitted_ ABSL_GUARDED_BY(mutex_);
  absl::flat_hash_set<Stream*> streams_ ABSL_GUARDED_BY(mutex_);  // Until gRPC is done with them.
  absl::flat_hash_map<gossip::NodeId, Stream*> open_ ABSL_GUARDED_BY(mutex_);  // Until they end.
  // By the steady clock. No call has an earlier one.
  absl::Duration next_deadline_ ABSL_GUARDED_BY(mutex_) = absl::InfiniteDuration();
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  SteadyCondition timer_changed_;              // Of the two above.
  std::thread timer_ ABSL_GUARDED_BY(mutex_);  // Made for the first stream, joined by Stop.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_BACK_CHANNELS_H_
