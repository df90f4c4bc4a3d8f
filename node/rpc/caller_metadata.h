// Who calls a peer, as metadata of the call: proto/slipstream/v1/peer.proto names the entries.
#ifndef SLIPSTREAM_NODE_RPC_CALLER_METADATA_H_
#define SLIPSTREAM_NODE_RPC_CALLER_METADATA_H_

#include "absl/strings/string_view.h"
#include "grpcpp/client_context.h"
#include "grpcpp/server_context.h"
#include "node/replica/peer_messages.h"

namespace slipstream::node {

// Returns the value of the entry `key`, which lives as long as the call; empty if there is none.
absl::string_view MetadataOf(const grpc::CallbackServerContext& context, const char* key);

// Says in a call that has not begun that `caller` makes it.
void AddCaller(const PeerCaller& caller, grpc::ClientContext& context);

// Returns who makes a call, as far as it says.
PeerCaller CallerOf(const grpc::CallbackServerContext& context);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_CALLER_METADATA_H_
