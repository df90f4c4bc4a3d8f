// Finds the conditions of this node that its replica can know. What they mean is for the table of
// gossip/condition.h to say. No function here waits for the disk.
#ifndef SLIPSTREAM_NODE_REPLICA_OWN_CONDITIONS_H_
#define SLIPSTREAM_NODE_REPLICA_OWN_CONDITIONS_H_

#include <cstdint>
#include <vector>

#include "absl/time/time.h"
#include "gossip/condition.h"
#include "node/replica/cluster_view.h"
#include "node/store/replica_store.h"

namespace slipstream::node {

// A node is far behind a peer if it has more keys than this yet to take from it, and has not been
// level with it for so long.
inline constexpr uint64_t kBehindKeysMax = 1000;
inline constexpr absl::Duration kBehindTimeMax = absl::Minutes(1);

// Returns all conditions but the clock's, at the wall clock's time `now`.
std::vector<gossip::Condition> OwnConditions(ReplicaStore& store, const ClusterView& view,
                                             absl::Time now);

// Returns what other nodes can do in the place of this one.
gossip::Duties ReliefOf(ReplicaStore& store, const ClusterView& view);

// Returns the condition of a certificate that is to be renewed.
gossip::Condition CertificateEnd(absl::Time end, absl::Time now);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_OWN_CONDITIONS_H_
