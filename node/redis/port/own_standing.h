// What a port tells its group of its address and its settings.
#ifndef SLIPSTREAM_NODE_REDIS_PORT_OWN_STANDING_H_
#define SLIPSTREAM_NODE_REDIS_PORT_OWN_STANDING_H_

#include <memory>
#include <string>

#include "gossip/groups/group_standing.h"
#include "node/redis/format/port_options.h"
#include "node/redis/format/users.h"
#include "node/replica/cluster_view.h"

namespace slipstream::node::redis {

// Returns the host by which clients are to reach the port. Where it can, it takes the one by which
// the members know the node, as the certificate names that. `listen_host` is of --listen.
std::string AnnouncedHost(const PortOptions& options, const std::string& listen_host,
                          const ClusterView& cluster);

// Sets the port and the settings of `own`. `users` may be null.
void DescribeSettings(const PortOptions& options, const std::shared_ptr<const Users>& users,
                      gossip::GroupStanding& own);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_PORT_OWN_STANDING_H_
