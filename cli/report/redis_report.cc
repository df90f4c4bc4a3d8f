#include "cli/report/redis_report.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

absl::string_view RoleOf(const v1::RedisGroupNode& node) {
  if (node.is_silent()) return "silent";
  if (node.is_active()) return "active";
  return node.is_fit() ? "standby" : "unfit standby";
}

Json RedisGroupJson(const v1::RedisStatus& redis) {
  if (redis.group().empty()) return {};
  Json nodes = Json::array();
  for (const v1::RedisGroupNode& node : redis.group_nodes()) {
    nodes.push_back({{"name", Escape(node.name())},
                     {"endpoint", Escape(node.endpoint())},
                     {"self", node.is_self()},
                     {"active", node.is_active()},
                     {"silent", node.is_silent()},
                     {"fit", node.is_fit()}});
  }
  return {{"name", redis.group()}, {"nodes", nodes}};
}

}  // namespace

std::string DescribeRedis(const v1::RedisStatus& redis) {
  return absl::StrCat(Escape(redis.endpoint()), redis.plain_endpoint().empty() ? "" : " and ",
                      Escape(redis.plain_endpoint()), ", ",
                      FormatCount(redis.connection_count(), "connection", "connections"), ", ",
                      FormatCount(redis.command_count(), "command", "commands"));
}

std::string DescribeRedisGroup(const v1::RedisStatus& redis) {
  std::vector<std::string> nodes;
  for (const v1::RedisGroupNode& node : redis.group_nodes()) {
    const std::string text = absl::StrCat(Escape(node.name()), " (", RoleOf(node), ")");
    nodes.insert(node.is_active() ? nodes.begin() : nodes.end(), text);
  }
  return absl::StrCat(Escape(redis.group()), ": ", absl::StrJoin(nodes, ", "));
}

std::string DescribeRedisNotice(const v1::RedisNotice& notice) {
  return absl::StrCat(Escape(notice.text()), " (", FormatCount(notice.count(), "time", "times"),
                      ", last ", DescribeDuration(absl::Seconds(notice.age_ms() / 1000 + 1)),
                      " ago).");
}

Json RedisJson(const v1::RedisStatus& redis) {
  Json problems = Json::array();
  for (const std::string& problem : redis.problems()) problems.push_back(Escape(problem));
  Json notices = Json::array();
  for (const v1::RedisNotice& notice : redis.notices()) {
    notices.push_back(
        {{"text", Escape(notice.text())}, {"count", notice.count()}, {"age_ms", notice.age_ms()}});
  }
  return {
      {"endpoint", redis.endpoint()},
      {"plain_endpoint", redis.plain_endpoint().empty() ? Json() : Json(redis.plain_endpoint())},
      {"connection_count", redis.connection_count()},
      {"command_count", redis.command_count()},
      {"group", RedisGroupJson(redis)},
      {"problems", problems},
      {"notices", notices}};
}

}  // namespace slipstream::cli
