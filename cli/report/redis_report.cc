#include "cli/report/redis_report.h"

#include "absl/strings/str_cat.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {

std::string DescribeRedis(const v1::RedisStatus& redis) {
  return absl::StrCat(Escape(redis.endpoint()), ", ",
                      FormatCount(redis.connection_count(), "connection", "connections"), ", ",
                      FormatCount(redis.command_count(), "command", "commands"));
}

Json RedisJson(const v1::RedisStatus& redis) {
  Json problems = Json::array();
  for (const std::string& problem : redis.problems()) problems.push_back(Escape(problem));
  return {{"endpoint", redis.endpoint()},
          {"connection_count", redis.connection_count()},
          {"command_count", redis.command_count()},
          {"problems", problems}};
}

}  // namespace slipstream::cli
