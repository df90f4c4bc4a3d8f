#include "node/daemon/redis_watch.h"

#include <algorithm>
#include <utility>

#include "node/redis/port/port.h"
#include "node/report/redis_report.h"

namespace slipstream::node {

std::vector<StateEvent> RedisWatch::Look(const Serving& serving) {
  std::vector<StateEvent> events;
  if (serving.redis != nullptr && serving.redis->RefreshUsers())
    events.push_back({LogLevel::kInfo, "redis_users_read", "reloaded --redis-users", ""});
  const std::vector<std::string> known = std::exchange(problems_, RedisProblems(serving));
  for (const std::string& problem : problems_) {
    if (std::find(known.begin(), known.end(), problem) == known.end())
      events.push_back({LogLevel::kWarning, "redis_problem", problem, ""});
  }
  return events;
}

}  // namespace slipstream::node
