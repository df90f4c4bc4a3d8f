// How many bytes have crossed a connection of gRPC, which itself tells only of whole messages.
#ifndef SLIPSTREAM_NODE_EDGE_SOCKET_TRAFFIC_H_
#define SLIPSTREAM_NODE_EDGE_SOCKET_TRAFFIC_H_

#include <cstdint>

#include "absl/strings/string_view.h"

namespace slipstream::node {

// Returns the bytes that the open sockets of this process have received from `peer`, or have got
// acknowledged by it. `peer` is as grpc::ClientContext::peer has it. It looks at each descriptor.
// Thread-safe.
uint64_t CountSocketBytes(absl::string_view peer);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_EDGE_SOCKET_TRAFFIC_H_
