// Calls between members as gRPC carries them. Their messages travel as bytes, so that only
// node/wire/wire.h encodes and checks them.
#ifndef SLIPSTREAM_NODE_PEER_PEER_BYTES_H_
#define SLIPSTREAM_NODE_PEER_PEER_BYTES_H_

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "grpcpp/support/byte_buffer.h"
#include "grpcpp/support/slice.h"
#include "node/calls/method.h"
#include "node/messages/peer_messages.h"
#include "node/wire/wire.h"

namespace slipstream::node {

// The methods of peers are in the order of the alternatives of PeerRequest.
constexpr Method MethodOfKind(size_t kind) {
  return static_cast<Method>(static_cast<size_t>(Method::kExchangeRoots) + kind);
}
static_assert(MethodOfKind(kPeerMessageKinds) == Method::kBackChannel);

// Returns a slice that owns `bytes`, without a copy.
grpc::Slice SliceOf(std::string bytes);
grpc::ByteBuffer BufferOf(const PeerResponse& response);

// As DecodeRequest and DecodeResponse.
absl::StatusOr<PeerRequest> RequestOf(size_t kind, const grpc::ByteBuffer& buffer);
absl::StatusOr<PeerResponse> ResponseOf(size_t kind, const grpc::ByteBuffer& buffer);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_PEER_BYTES_H_
