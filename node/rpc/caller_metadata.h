// Who calls a peer, as metadata of the call: proto/slipstream/v1/peer.proto names the entries.
#ifndef SLIPSTREAM_NODE_RPC_CALLER_METADATA_H_
#define SLIPSTREAM_NODE_RPC_CALLER_METADATA_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "grpcpp/client_context.h"
#include "grpcpp/server_context.h"
#include "node/messages/peer_messages.h"

namespace slipstream::node {

// Returns the value of the entry `key`, which lives as long as the call; empty if there is none.
absl::string_view MetadataOf(const grpc::ServerContextBase& context, const char* key);

// Says in a call that has not begun that `caller` makes it.
void AddCaller(const PeerCaller& caller, grpc::ClientContext& context);

// Returns who makes a call, as far as it says. Errors as ScopeFromText.
absl::StatusOr<PeerCaller> CallerOf(const grpc::ServerContextBase& context);

// What is known of where a caller is.
struct CallerPlace {
  absl::string_view said;    // As ExchangeRootsRequest::sender_endpoint.
  absl::string_view source;  // Of its connection, as gRPC names it: "ipv4:10.0.0.4:51234".
};

// Returns where to reach a caller: what it said, with the host of its connection if it listens on
// all addresses. That host alone if it said no endpoint.
std::string EndpointOf(const CallerPlace& place);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_CALLER_METADATA_H_
