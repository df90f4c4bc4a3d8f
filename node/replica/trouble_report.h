// What is wrong with the members' machines, in words for the status of this node: their clocks,
// disks, damage, certificates and links. The rest of the epoch's report: epoch_report.h.
#ifndef SLIPSTREAM_NODE_REPLICA_TROUBLE_REPORT_H_
#define SLIPSTREAM_NODE_REPLICA_TROUBLE_REPORT_H_

#include "absl/time/time.h"
#include "node/replica/cluster_view.h"
#include "node/replica/protocol_state.h"
#include "node/replica/pusher.h"

namespace slipstream::node {

// Adds to the problems and remarks of `view`, which has its members. `clock_error` is as
// gossip::OwnClockError, and `wall` the time of this node's clock.
void ReportTroubles(const ProtocolState& state, const Pusher& pusher, absl::Duration clock_error,
                    absl::Time wall, ClusterView& view);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_TROUBLE_REPORT_H_
