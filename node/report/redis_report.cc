#include "node/report/redis_report.h"

#include <cstdint>
#include <memory>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "gossip/groups/group_standing.h"
#include "node/redis/port/port.h"
#include "node/replica/cluster_view.h"
#include "node/threads/real_clock.h"
#include "node/tls/credentials.h"
#include "node/tls/transport_security.h"

namespace slipstream::node {
namespace {

using gossip::GroupStanding;

// Returns the nodes of this node's group, if it has one.
std::vector<GroupStanding> OwnGroup(const Serving& serving) {
  std::vector<GroupStanding> nodes = serving.group_news->List(Uptime());
  std::erase_if(nodes, [&group = serving.redis->options().group](const GroupStanding& each) {
    return group.empty() || each.group != group;
  });
  return nodes;
}

void AddGroupProblems(const Serving& serving, std::vector<std::string>& problems) {
  const std::vector<GroupStanding> nodes = OwnGroup(serving);
  const auto own = absl::c_find_if(nodes, [&serving](const GroupStanding& each) {
    return each.node_id == serving.replica->engine().node_id();
  });
  if (own == nodes.end()) return;
  for (const GroupStanding& mate : nodes) {
    if (&mate == &*own || !mate.is_fresh()) continue;
    const auto add_if = [&](bool differs, absl::string_view setting) {
      if (!differs) return;
      problems.push_back(
          absl::StrCat("Give ", mate.name, " and this node the same ", setting,
                       "; until then clients may fail when the active node changes."));
    };
    add_if(mate.users_crc != own->users_crc, "--redis-users");
    add_if(mate.runs_scripts != own->runs_scripts, "--redis-scripts");
    add_if(mate.down_after != own->down_after, "--redis-down-after");
    if (mate.host == own->host && mate.port == own->port) {
      problems.push_back(absl::StrCat("Give ", mate.name,
                                      " and this node different addresses by --redis-announce; "
                                      "until then clients of a Sentinel cannot tell them apart."));
    }
  }
  const TransportSecurity* const security = serving.callers->security();
  if (security != nullptr && !security->credentials()->certificate().CheckHost(own->host).ok()) {
    problems.push_back(
        absl::StrCat("Set --redis-announce to a host that the certificate names; "
                     "clients of a Sentinel are sent to ",
                     own->host, ", and will refuse it."));
  }
}

void AddGroupNodes(const Serving& serving, v1::RedisStatus& message) {
  const std::vector<GroupStanding> nodes = OwnGroup(serving);
  const GroupStanding* const active = FindActive(nodes, message.group());
  const std::shared_ptr<const ClusterView> cluster = serving.replica->view();
  for (const GroupStanding& each : nodes) {
    const bool is_member = absl::c_any_of(cluster->members, [&each](const MemberState& member) {
      return member.summary.has_value() && member.summary->node_id == each.node_id;
    });
    if (!is_member && !each.is_fresh()) continue;
    v1::RedisGroupNode& node = *message.add_group_nodes();
    node.set_name(each.name);
    node.set_endpoint(ToString(Endpoint{each.host, each.port}));
    node.set_is_self(each.node_id == serving.replica->engine().node_id());
    node.set_is_active(&each == active && each.is_active());
    node.set_is_silent(!each.is_fresh());
    node.set_is_fit(each.is_fresh() && each.ability == gossip::Ability::kFull);
  }
}

}  // namespace

absl::Status AskForRedisHandover(const Serving& serving, absl::string_view successor) {
  if (serving.redis == nullptr || serving.redis->group() == nullptr)
    return absl::FailedPreconditionError("this node has no --redis-group; ask a node of the group");
  return serving.redis->group()->AskForHandover(successor.substr(0, gossip::kGroupTextBytesMax));
}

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
  AddGroupProblems(serving, problems);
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
  message.set_writes_lists(true);
  message.set_group(options.group);
  AddGroupNodes(serving, message);
  for (const std::string& problem : RedisProblems(serving)) message.add_problems(problem);
  std::vector<redis::Notice> notices = serving.redis->notices();
  if (const auto shared = serving.redis->shared_collection()) notices.push_back(*shared);
  for (const redis::Notice& notice : notices) {
    v1::RedisNotice& added = *message.add_notices();
    added.set_text(notice.text);
    added.set_count(notice.count);
    added.set_age_ms(absl::ToInt64Milliseconds(notice.age));
  }
  return message;
}

}  // namespace slipstream::node
