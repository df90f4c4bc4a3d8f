// Which nodes must not exchange anything, in words for the operator of the one that finds out.
//
// The last clause of each message stands by itself: it is what short reports show.
#ifndef SLIPSTREAM_GOSSIP_NODE_CHECK_H_
#define SLIPSTREAM_GOSSIP_NODE_CHECK_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// Compares the cluster names of a peer and of this node; a name may be empty. Returns
// FAILED_PRECONDITION (CLUSTER_FOREIGN) if they differ.
absl::Status CheckCluster(absl::string_view theirs, absl::string_view own);

// Compares cluster ids likewise. The id 0, of a node without an epoch, matches any.
absl::Status CheckClusterId(uint64_t theirs, uint64_t own);

// FAILED_PRECONDITION (CLUSTER_FOREIGN): neither node's epoch descends from that of the other.
absl::Status ForkError();

// FAILED_PRECONDITION: `node` answers at `endpoint`, the address of a member with other names.
absl::Status OtherMachineError(absl::string_view endpoint, const NodeSummary& node);

// Whether both are summaries of one process.
inline bool IsSameRun(const NodeSummary& one, const NodeSummary& other) {
  return one.node_id == other.node_id && one.run == other.run;
}

// FAILED_PRECONDITION: `node`, which answers at `endpoint`, has the node_id of `other`, which
// answers as `other_name` at the same time.
absl::Status SharedIdError(absl::string_view endpoint, const NodeSummary& node,
                           absl::string_view other_name, const NodeSummary& other);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_NODE_CHECK_H_
