// How a node tells its role as Redis does, and the active nodes as a Redis Sentinel does.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_SENTINEL_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_SENTINEL_H_

#include <string>

#include "absl/status/status.h"
#include "node/redis/commands/command.h"

namespace slipstream::node::redis {

// Returns the lines of INFO's section on replication.
std::string ReplicationLines(const Shared& shared);

// What a standby answers to a command that needs the active node. NeedsOtherNode holds for it.
absl::Status StandbyError(const Group& group);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_SENTINEL_H_
