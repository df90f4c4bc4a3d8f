// Which members a node with a debt asks before it reads a key: node/service/read_through.h. Rules:
// docs/internals/replication.md.
#ifndef SLIPSTREAM_NODE_REPLICA_READ_SOURCES_H_
#define SLIPSTREAM_NODE_REPLICA_READ_SOURCES_H_

#include "absl/time/time.h"
#include "node/replica/cluster_view.h"
#include "node/replica/protocol_state.h"

namespace slipstream::node {

// These are for a node that has peers.

// Whether the node has never had the keys of its cluster.
bool IsBlank(const ProtocolState& state);
// Whether it has brought keys along, and has yet to merge them.
bool HasOwnKeys(const ProtocolState& state);
// Returns none, and expects none, for a node that is intact and owes nothing.
ReadSources FindReadSources(const ProtocolState& state, absl::Time now);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_READ_SOURCES_H_
