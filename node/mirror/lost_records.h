// What becomes of the uploads of an edge whose log has lost records.
#ifndef SLIPSTREAM_NODE_MIRROR_LOST_RECORDS_H_
#define SLIPSTREAM_NODE_MIRROR_LOST_RECORDS_H_

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "node/replica/replica.h"

namespace slipstream::node {

// For a node that has just opened its store. If it has lost records that no peer can give back, its
// uploads would delete those keys at the hub. So this deletes their pairings, durably, which stops
// them. Errors as ReplicaList::Next and Replica::Write.
absl::Status UnpairUploadsAfterLoss(Replica& replica, absl::Time now);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_LOST_RECORDS_H_
