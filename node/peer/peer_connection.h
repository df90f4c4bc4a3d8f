// PeerConnection: a gRPC channel to another member. It connects when it must, and notices within
// twenty seconds that the other end has gone silent, also while there is no call.
#ifndef SLIPSTREAM_NODE_PEER_PEER_CONNECTION_H_
#define SLIPSTREAM_NODE_PEER_PEER_CONNECTION_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/time/time.h"
#include "grpcpp/channel.h"
#include "node/threads/real_clock.h"
#include "node/tls/transport_security.h"
#include "node/wire/wire.h"
#include "slipstream/v1/peer.grpc.pb.h"

namespace slipstream::node {

// Between two attempts to reach a peer.
inline constexpr absl::Duration kPeerBackoffMin = absl::Milliseconds(100);
inline constexpr absl::Duration kPeerBackoffMax = absl::Seconds(1);
// The longest message of a peer, with what a back channel says beside it.
inline constexpr size_t kPeerReceiveBytesMax = kPeerMessageBytesMax + 4096;

// Thread-safe.
struct PeerConnection {
  PeerConnection(const std::string& endpoint, std::shared_ptr<PeerSecurity> tls);

  // As PeerSecurity::IsOutdated.
  bool IsOutdated() const { return security != nullptr && security->IsOutdated(WallNow()); }

  const std::shared_ptr<PeerSecurity> security;  // Null: nothing is encrypted.
  const std::shared_ptr<grpc::Channel> channel;
  const std::unique_ptr<v1::PeerService::Stub> stub;
};

// Returns the TLS for a new connection; null if `security` is.
inline std::shared_ptr<PeerSecurity> NewPeerSecurity(const TransportSecurity* security) {
  return security == nullptr ? nullptr : security->ForPeer();
}

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_PEER_CONNECTION_H_
