// PeerService: answers the other members, proto/slipstream/v1/peer.proto. What their bytes may hold
// is wire.h's affair, what it means the replica's.
#ifndef SLIPSTREAM_NODE_PEER_PEER_SERVICE_H_
#define SLIPSTREAM_NODE_PEER_PEER_SERVICE_H_

#include <functional>
#include <memory>

#include "absl/status/status.h"
#include "node/rpc/serving.h"

namespace grpc {
class Service;
}  // namespace grpc

namespace slipstream::node {

class BackChannels;
class PushLanes;

// The first three must outlive the service. `on_refused`, which may be empty, hears of each call of
// a node that is too old: nothing else tells of one that is no member.
std::unique_ptr<grpc::Service> MakePeerService(const Serving* serving, BackChannels* back_channels,
                                               PushLanes* lanes,
                                               std::function<void(const absl::Status&)> on_refused);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_PEER_SERVICE_H_
