#include "node/daemon/reload.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "gossip/contact.h"
#include "node/replica/replica_types.h"

namespace slipstream::node {

std::vector<LivePart> LivePartsOf(Server& server, Log& log) {
  return {
      {.options = {"peers", "gossip-interval", "scrub-rate", "scrub-interval", "connections-max",
                   "calls-max", "call-bytes-max", "transactions-max", "transaction-silence-max",
                   "reader-silence-max"},
       .take_up = [&server](const DaemonOptions& wanted) { server.TakeUp(wanted.server); }},
      {.options = {"log-level"},
       .take_up = [&log](const DaemonOptions& wanted) { log.SetLevel(wanted.log_level); }},
  };
}

std::vector<StateEvent> KeepPeersIfEmptied(const ParsedFlags& in_force, const ClusterView& cluster,
                                           ParsedFlags& wanted) {
  const std::vector<std::string>& earlier = in_force.options.server.replica.peers;
  std::vector<std::string>& peers = wanted.options.server.replica.peers;
  const bool has_other_members =
      cluster.epoch.number != 0 &&
      std::any_of(cluster.members.begin(), cluster.members.end(), [](const MemberState& member) {
        return !member.self && gossip::IsSeated(member.role);
      });
  if (!peers.empty() || earlier.empty() || !has_other_members) return {};

  peers = earlier;
  SLIP_CHECK(wanted.settings.size() == in_force.settings.size());
  for (size_t i = 0; i < wanted.settings.size(); ++i) {
    if (wanted.settings[i].setting.name == "peers") wanted.settings[i] = in_force.settings[i];
  }
  return {{LogLevel::kError, "config_refused",
           "peers names no other node, and an empty list changes nothing: the members stay; to "
           "take one out, run `slipctl member remove NAME`",
           ""}};
}

std::vector<StateEvent> Reload::TakeUp(const absl::StatusOr<ParsedFlags>& wanted) {
  std::vector<StateEvent> events;
  if (!wanted.ok()) {
    for (const absl::string_view fault : absl::StrSplit(wanted.status().message(), '\n')) {
      events.push_back({LogLevel::kError, "config_refused",
                        absl::StrCat("the configuration is wrong, so nothing changes: ", fault),
                        ""});
    }
    return events;
  }
  for (const LivePart& part : parts_) part.take_up(wanted->options);

  std::vector<std::string> taken_up;
  std::vector<std::string> left;
  SLIP_CHECK(wanted->settings.size() == in_force_.size());
  for (size_t i = 0; i < in_force_.size(); ++i) {
    const Setting& next = wanted->settings[i].setting;
    if (next.value == in_force_[i].setting.value) continue;
    if (IsLive(next.name)) {
      taken_up.push_back(
          absl::StrCat(next.name, " is ", next.value.empty() ? "empty" : next.value));
      in_force_[i].setting = next;
    } else {
      left.push_back(next.name);
    }
  }
  events.push_back(
      {LogLevel::kInfo, "config_read",
       absl::StrCat("read the configuration again: ",
                    taken_up.empty() ? "nothing new to reload" : absl::StrJoin(taken_up, ", ")),
       ""});
  if (!left.empty()) {
    events.push_back({LogLevel::kWarning, "restart_needed",
                      absl::StrCat("changed, but not in force: ", absl::StrJoin(left, ", "),
                                   "; restart to apply the change"),
                      ""});
  }
  return events;
}

bool Reload::IsLive(absl::string_view option) const {
  return std::any_of(parts_.begin(), parts_.end(), [option](const LivePart& part) {
    return std::find(part.options.begin(), part.options.end(), option) != part.options.end();
  });
}

}  // namespace slipstream::node
