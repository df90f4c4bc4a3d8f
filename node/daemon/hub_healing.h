// When the hub has healed the lost records of an edge: docs/internals/accidents.md, "Lost records".
#ifndef SLIPSTREAM_NODE_DAEMON_HUB_HEALING_H_
#define SLIPSTREAM_NODE_DAEMON_HUB_HEALING_H_

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "node/mirror/mirror_state.h"
#include "node/replica/replica.h"

namespace slipstream::node {

// Ends the open loss of an edge without peers, if all its mirrors follow the hub and it has no key
// outside them. Errors as ReplicaList::Next and LossKeeper::End.
absl::Status EndLossByHub(Replica& replica, absl::Span<const MirrorReport> reports, absl::Time now);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_HUB_HEALING_H_
