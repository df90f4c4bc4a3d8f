// The address by which a node names itself in its answers and on its page. The address that it
// listens on will not always do: 0.0.0.0:7400 is the same on all nodes, and leads to none of them.
#ifndef SLIPSTREAM_NODE_PEER_OWN_ADDRESS_H_
#define SLIPSTREAM_NODE_PEER_OWN_ADDRESS_H_

#include <string>
#include <vector>

#include "node/replica/replica_types.h"

namespace slipstream::node {

struct Serving;

// Returns the address by which the members know this node: the one among `members` that has led
// back to it. Until one has, returns `listen_address`, with the host's name in place of a host that
// stands for all addresses.
std::string OwnAddress(const std::string& listen_address, const std::vector<MemberState>& members);
// The same, of a node that serves.
std::string OwnAddress(const Serving& serving);

// Returns the name of this machine; "localhost" if it has none.
std::string HostName();

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PEER_OWN_ADDRESS_H_
