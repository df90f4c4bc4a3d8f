// RedisWatch: reloads the users file, and tells the daemon's log of the Redis port.
#ifndef SLIPSTREAM_NODE_DAEMON_REDIS_WATCH_H_
#define SLIPSTREAM_NODE_DAEMON_REDIS_WATCH_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "node/daemon/state_report.h"
#include "node/rpc/serving.h"

namespace slipstream::node {

// Not thread-safe.
class RedisWatch {
 public:
  // Returns what is new since the last look. `now` is of the steady clock.
  std::vector<StateEvent> Look(const Serving& serving, absl::Duration now);

 private:
  struct Logged {
    uint64_t count = 0;
    absl::Duration at = -absl::InfiniteDuration();
  };

  void AddNotices(const redis::Port& port, absl::Duration now, std::vector<StateEvent>& events);

  std::map<std::string, Logged> notices_;  // By their texts.
  std::vector<std::string> problems_;
  bool is_active_ = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_REDIS_WATCH_H_
