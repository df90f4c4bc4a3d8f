#include "node/report/redis_report.h"

#include <cstdint>
#include <memory>

#include "absl/strings/str_cat.h"
#include "gossip/marks/features.h"
#include "node/redis/port/port.h"
#include "node/replica/cluster_view.h"

namespace slipstream::node {

std::vector<std::string> RedisProblems(const Serving& serving) {
  std::vector<std::string> problems;
  if (serving.redis == nullptr) return problems;
  if (const std::string users = serving.redis->users_problem(); !users.empty()) {
    problems.push_back(
        absl::StrCat("Mend --redis-users; until then the earlier users count: ", users, "."));
  }
  const std::shared_ptr<const ClusterView> cluster = serving.replica->view();
  for (const MemberState& member : cluster->members) {
    const uint32_t crc = member.summary.has_value() ? member.summary->redis_rules_crc : 0;
    if (crc == 0 || crc == serving.replica->options().redis_rules_crc) continue;
    problems.push_back(absl::StrCat("Give ", member.summary->name,
                                    " and this node the same --redis-keys and --redis-databases; "
                                    "until then locks and logouts may not hold."));
  }
  return problems;
}

v1::RedisStatus ReportRedis(const Serving& serving) {
  const redis::PortCounts& counts = serving.redis->counts();
  const redis::PortOptions& options = serving.redis->options();
  v1::RedisStatus message;
  message.set_endpoint(ToString(options.listen));
  if (options.plain_listen.has_value()) message.set_plain_endpoint(ToString(*options.plain_listen));
  message.set_connection_count(counts.connection_count);
  message.set_command_count(counts.command_count);
  message.set_keys(std::string(options.rules.texts().keys));
  message.set_databases(std::string(options.rules.texts().databases));
  message.set_writes_lists(gossip::KnowsRedisLists(serving.replica->view()->oldest_protocol));
  for (const std::string& problem : RedisProblems(serving)) message.add_problems(problem);
  for (const redis::Notice& notice : serving.redis->notices()) {
    v1::RedisNotice& added = *message.add_notices();
    added.set_text(notice.text);
    added.set_count(notice.count);
    added.set_age_ms(absl::ToInt64Milliseconds(notice.age));
  }
  return message;
}

}  // namespace slipstream::node
