// The commands that go through a database: SCAN, KEYS, DBSIZE, FLUSHDB and FLUSHALL.
#ifndef SLIPSTREAM_NODE_REDIS_WALK_H_
#define SLIPSTREAM_NODE_REDIS_WALK_H_

#include <cstdint>
#include <string>

#include "node/redis/request.h"

namespace slipstream::node::redis {

// Where a connection's last SCAN has ended. So that cursor holds even when its key is long gone.
struct ScanPlace {
  uint64_t cursor = 0;
  std::string key;
};

// Runs a command of the route kWalk, a page at a time. `then` runs as that of Turn::Run.
void RunWalk(Request& request, ScanPlace& place, Then then);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_WALK_H_
