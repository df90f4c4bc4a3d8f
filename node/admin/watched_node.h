// WatchedNode: the parts of a running node that probes and metrics look at.
#ifndef SLIPSTREAM_NODE_ADMIN_WATCHED_NODE_H_
#define SLIPSTREAM_NODE_ADMIN_WATCHED_NODE_H_

#include "node/rpc/serving.h"
#include "node/tls/transport_security.h"

namespace slipstream::node {

struct WatchedNode {
  const Serving* serving = nullptr;             // What clients' calls work with,
  const Serving* peer_serving = nullptr;        // and those of peers.
  const TransportSecurity* security = nullptr;  // May stay null: nothing is encrypted.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_ADMIN_WATCHED_NODE_H_
