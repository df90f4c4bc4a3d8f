#include "node/daemon/redis_watch.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "node/redis/port/port.h"
#include "node/report/redis_report.h"

namespace slipstream::node {
namespace {

// Between two lines of one kind.
constexpr absl::Duration kNoticePause = absl::Minutes(1);

}  // namespace

std::vector<StateEvent> RedisWatch::Look(const Serving& serving, absl::Duration now) {
  std::vector<StateEvent> events;
  if (serving.redis == nullptr) return events;
  if (serving.redis->RefreshUsers())
    events.push_back({LogLevel::kInfo, "redis_users_read", "reloaded --redis-users", ""});
  if (const redis::Group* const group = serving.redis->group();
      group != nullptr && std::exchange(is_active_, group->is_active()) != is_active_) {
    events.push_back({LogLevel::kInfo, is_active_ ? "redis_active" : "redis_standby",
                      absl::StrCat(is_active_ ? "is the active node" : "is a standby",
                                   " of the Redis group ", group->name()),
                      ""});
  }
  const std::vector<std::string> known = std::exchange(problems_, RedisProblems(serving));
  for (const std::string& problem : problems_) {
    if (std::find(known.begin(), known.end(), problem) == known.end())
      events.push_back({LogLevel::kWarning, "redis_problem", problem, ""});
  }
  AddNotices(*serving.redis, now, events);
  return events;
}

void RedisWatch::AddNotices(const redis::Port& port, absl::Duration now,
                            std::vector<StateEvent>& events) {
  std::map<std::string, Logged> earlier = std::exchange(notices_, {});
  for (const redis::Notice& notice : port.notices()) {
    Logged& logged = notices_[notice.text] = earlier[notice.text];
    if (logged.count == notice.count || now - logged.at < kNoticePause) continue;
    logged = {notice.count, now};
    events.push_back({LogLevel::kWarning, "redis_notice",
                      absl::StrCat(notice.text, " (", notice.count, " so far)"), ""});
  }
}

}  // namespace slipstream::node
