// BackChannelKeeper: keeps a back channel open to each member that cannot call this node, and
// serves the calls that come down it. Its other end: back_channels.h.
//
// Each stream has a connection of its own. One that breaks, is refused, goes silent or has outdated
// certificates is followed by another after kPeerBackoffMin to kPeerBackoffMax.
#ifndef SLIPSTREAM_NODE_PEER_BACK_CHANNEL_KEEPER_H_
#define SLIPSTREAM_NODE_PEER_BACK_CHANNEL_KEEPER_H_

#include <cstddef>
#include <set>
#include <string>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "node/messages/peer_messages.h"
#include "node/rpc/serving.h"
#include "node/threads/steady_condition.h"
#include "node/tls/transport_security.h"

namespace slipstream::node {

// Of one stream, as of one connection to the server. Further calls wait at the caller.
inline constexpr size_t kBackChannelServedMax = 1024;

// Thread-safe.
class BackChannelKeeper {
 public:
  // `self` is who opens the streams. `security` must outlive this; null: nothing is encrypted.
  BackChannelKeeper(PeerCaller self, const TransportSecurity* security)
      : self_(std::move(self)), security_(security) {}
  ~BackChannelKeeper() { Stop(); }

  // No stream is opened before this. The parts of `serving` must work until Stop has returned.
  void Start(const Serving* serving) ABSL_LOCKS_EXCLUDED(mutex_);

  // Says where to keep streams; those to other endpoints are closed.
  void SetEndpoints(std::set<std::string> endpoints) ABSL_LOCKS_EXCLUDED(mutex_);

  // Closes the streams, and waits for the calls that are being served. May be called again.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Kept;

  // The thread, which alone makes and destroys streams and connections.
  void Run(const Serving* serving) ABSL_LOCKS_EXCLUDED(mutex_);
  // Opens, closes or forgets the stream of `kept`, as is due. Returns when to look at it again, by
  // the steady clock.
  absl::Duration Tend(const Serving* serving, const std::string& endpoint, Kept& kept);
  // Lets the thread look again, and starts it when it is first needed.
  void Wake() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const PeerCaller self_;
  const TransportSecurity* const security_;
  absl::Mutex mutex_;
  const Serving* serving_ ABSL_GUARDED_BY(mutex_) = nullptr;
  std::set<std::string> endpoints_ ABSL_GUARDED_BY(mutex_);
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  bool woken_ ABSL_GUARDED_BY(mutex_) = false;
  SteadyCondition changed_;                     // Of `woken_`.
  std::thread thread_ ABSL_GUARDED_BY(mutex_);  // Made by Wake, joined by Stop.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_BACK_CHANNEL_KEEPER_H_
