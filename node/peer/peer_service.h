// PeerService: answers the other members, proto/slipstream/v1/peer.proto. What their bytes may hold
// is wire.h's affair, what it means the replica's.
#ifndef SLIPSTREAM_NODE_PEER_PEER_SERVICE_H_
#define SLIPSTREAM_NODE_PEER_PEER_SERVICE_H_

#include <memory>

#include "node/rpc/serving.h"

namespace grpc {
class Service;
}  // namespace grpc

namespace slipstream::node {

class BackChannels;
class PushLanes;

// All must outlive the service.
std::unique_ptr<grpc::Service> MakePeerService(const Serving* serving, BackChannels* back_channels,
                                               PushLanes* lanes);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_PEER_SERVICE_H_
