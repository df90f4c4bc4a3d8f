// RedisWatch: takes up a new users file, and tells the daemon's log of the Redis port.
#ifndef SLIPSTREAM_NODE_DAEMON_REDIS_WATCH_H_
#define SLIPSTREAM_NODE_DAEMON_REDIS_WATCH_H_

#include <string>
#include <vector>

#include "node/daemon/state_report.h"
#include "node/rpc/serving.h"

namespace slipstream::node {

// Not thread-safe.
class RedisWatch {
 public:
  // Returns what is new since the last look.
  std::vector<StateEvent> Look(const Serving& serving);

 private:
  std::vector<std::string> problems_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_REDIS_WATCH_H_
