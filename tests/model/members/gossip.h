// What nodes learn from each other beside records: epochs, standings and floors. A standing stays
// until the next is heard, so it is as old as chance makes it.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_GOSSIP_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_GOSSIP_H_

#include "tests/model/members/cluster.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

// Enters `epoch` if it is greater than the node's. That ends its repair and its proposal.
void Enter(Cluster& cluster, Host host, const Epoch& epoch);

// The host hears the peer, and the peer nothing.
void Hear(Cluster& cluster, Link link);
// Both hear each other, and are in one epoch afterwards.
void Meet(Cluster& cluster, Link link);

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_GOSSIP_H_
