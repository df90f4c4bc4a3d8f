// Which members a node that is filling or stale asks before it reads a key: read_through.h. Rules:
// docs/internals/replication.md.
#ifndef SLIPSTREAM_NODE_REPLICA_READ_SOURCES_H_
#define SLIPSTREAM_NODE_REPLICA_READ_SOURCES_H_

#include "absl/time/time.h"
#include "node/replica/cluster_view.h"
#include "node/replica/protocol_state.h"

namespace slipstream::node {

// Returns none, and expects none, for a node whose own data is intact.
ReadSources FindReadSources(const ProtocolState& state, absl::Time now);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_READ_SOURCES_H_
