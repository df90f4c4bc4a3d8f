// Whether a node that is by itself may serve as a cluster of its own. One whose flags name another
// cluster must not, as its clients would take its answers for that cluster's.
#ifndef SLIPSTREAM_GOSSIP_MEMBERS_FOUNDING_H_
#define SLIPSTREAM_GOSSIP_MEMBERS_FOUNDING_H_

#include "gossip/members/steward.h"

namespace slipstream::gossip {

// For a node that has no epoch, or has always had the only seat. Nodes that all name each other and
// themselves in --join found a cluster: the one with the least node id does, and adds the others.
bool AwaitsCluster(const Outlook& outlook);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_MEMBERS_FOUNDING_H_
