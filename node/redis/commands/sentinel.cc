#include "node/redis/commands/sentinel.h"

#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/groups/group_standing.h"
#include "node/redis/commands/errors.h"

namespace slipstream::node::redis {
namespace {

using gossip::GroupStanding;
using SentinelFields = std::vector<std::pair<absl::string_view, std::string>>;

absl::optional<GroupStanding> FindOwnMaster(const Shared& shared) {
  const std::vector<GroupStanding> all = shared.standings();
  const GroupStanding* const active = FindActive(all, shared.group->name());
  return active == nullptr ? absl::nullopt : absl::make_optional(*active);
}

// Returns the other nodes of `group`. Silent ones are not marked, as some clients would forget
// them for good.
std::vector<const GroupStanding*> FindSentinels(const Call& call,
                                                const std::vector<GroupStanding>& all,
                                                absl::string_view group) {
  // A machine that has got a new disk has two standings for a while.
  std::map<std::pair<std::string, uint16_t>, const GroupStanding*> by_address;
  for (const GroupStanding& each : all) {
    if (each.group != group) continue;
    const GroupStanding*& latest = by_address[{each.host, each.port}];
    if (latest == nullptr || each.age < latest->age) latest = &each;
  }
  std::vector<const GroupStanding*> others;
  for (const auto& [address, each] : by_address) {
    if (each->node_id != call.shared.service->replica->store().node_id()) others.push_back(each);
  }
  return others;
}

void DescribeInstance(const GroupStanding& node, SentinelFields fields, Reply& reply) {
  fields.insert(
      fields.begin() + 1,
      {{"ip", node.host},
       {"port", absl::StrCat(node.port)},
       {"runid", absl::StrFormat("%040x", node.node_id)},
       {"last-ok-ping-reply", absl::StrCat(absl::ToInt64Milliseconds(node.age))},
       {"down-after-milliseconds", absl::StrCat(absl::ToInt64Milliseconds(node.down_after))}});
  reply.Map(fields.size());
  for (const auto& [name, value] : fields) {
    reply.Bulk(name);
    reply.Bulk(value);
  }
}

void DescribeMaster(const Call& call, const std::vector<GroupStanding>& all,
                    const GroupStanding& active) {
  DescribeInstance(
      active,
      {{"name", active.group},
       {"flags", "master"},
       {"role-reported", "master"},
       {"config-epoch", absl::StrCat(active.reign)},
       {"num-slaves", "0"},
       {"num-other-sentinels", absl::StrCat(FindSentinels(call, all, active.group).size())},
       {"quorum", "1"}},
      call.reply);
}

void ListMasters(const Call& call, const std::vector<GroupStanding>& all) {
  std::vector<const GroupStanding*> masters;
  for (const GroupStanding& each : all) {
    if (&each == FindActive(all, each.group)) masters.push_back(&each);
  }
  call.reply.Array(masters.size());
  for (const GroupStanding* const each : masters) DescribeMaster(call, all, *each);
}

absl::Status AskForFailover(const Call& call) {
  const Identity& identity = call.client.user->identity;
  if (!MayDo(identity.role, Access::kWrite) || identity.grants.is_limited()) {
    return Refusal("NOPERM this user has no permissions to run the 'sentinel|failover' command",
                   "the user may not run it");
  }
  Group* const group = call.shared.group;
  if (group == nullptr || group->name() != call.words[2])
    return Error("ERR this node is not in that group; ask one that is");
  if (const absl::Status status = group->AskForHandover(""); !status.ok())
    return Error(absl::StrCat("NOGOODSLAVE ", status.message()));
  call.reply.Ok();
  return absl::OkStatus();
}

absl::Status AnswerAsSentinel(const Call& call) {
  const std::vector<GroupStanding> all = call.shared.standings();
  const auto is = [&call](absl::string_view name) {
    return call.words.size() == 3 && call.Is(1, name);
  };
  if (call.words.size() == 2 && call.Is(1, "masters")) {
    ListMasters(call, all);
  } else if (is("failover")) {
    return AskForFailover(call);
  } else if (is("replicas") || is("slaves")) {
    // Clients would read there.
    call.reply.Array(0);
  } else if (is("sentinels")) {
    const std::vector<const GroupStanding*> others = FindSentinels(call, all, call.words[2]);
    call.reply.Array(others.size());
    for (const GroupStanding* const each : others)
      DescribeInstance(*each, {{"name", each->name}, {"flags", "sentinel"}}, call.reply);
  } else if (!is("master") && !is("get-master-addr-by-name")) {
    return UnknownSubcommandError(call);
  } else if (const GroupStanding* const active = FindActive(all, call.words[2]);
             active == nullptr) {
    return Error("IDONTKNOW this node knows no active node of a --redis-group with that name");
  } else if (is("master")) {
    DescribeMaster(call, all, *active);
  } else {
    call.reply.Array(2);
    call.reply.Bulk(active->host);
    call.reply.Bulk(absl::StrCat(active->port));
  }
  return absl::OkStatus();
}

absl::Status TellRole(const Call& call) {
  if (!call.shared.is_standby()) {
    call.reply.Array(3);
    call.reply.Bulk("master");
    call.reply.Integer(0);
    call.reply.Array(0);
    return absl::OkStatus();
  }
  const absl::optional<GroupStanding> master = FindOwnMaster(call.shared);
  call.reply.Array(5);
  call.reply.Bulk("slave");
  call.reply.Bulk(master.has_value() ? master->host : "?");
  call.reply.Integer(master.has_value() ? master->port : 0);
  call.reply.Bulk(master.has_value() ? "connected" : "connect");
  call.reply.Integer(0);
  return absl::OkStatus();
}

constexpr CommandSpec kSentinelCommands[] = {
    {"role", 1, TellRole, Access::kRead, KeyWords::kNone, Route::kClient},
    {"sentinel", -2, AnswerAsSentinel, Access::kRead, KeyWords::kNone, Route::kClient},
};

}  // namespace

absl::Span<const CommandSpec> SentinelCommands() { return kSentinelCommands; }

std::string ReplicationLines(const Shared& shared) {
  if (!shared.is_standby()) return "role:master\r\nconnected_slaves:0\r\n";
  const absl::optional<GroupStanding> master = FindOwnMaster(shared);
  return absl::StrCat("role:slave\r\nmaster_host:", master.has_value() ? master->host : "?",
                      "\r\nmaster_port:", master.has_value() ? master->port : 0,
                      "\r\nmaster_link_status:", master.has_value() ? "up" : "down",
                      "\r\nslave_read_only:1\r\nconnected_slaves:0\r\n");
}

absl::Status StandbyError(const Group& group) {
  const std::string line =
      absl::StrCat(kStandbyLine, " This node is a standby of the group ", group.name(), ".");
  // That clients meet it just after a change is nothing for an operator to mend.
  if (group.was_active_lately()) return Error(line);
  return Refusal(line, "this node is a standby; have the client ask a Sentinel, or use HAProxy");
}

}  // namespace slipstream::node::redis
