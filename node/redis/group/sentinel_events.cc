#include "node/redis/group/sentinel_events.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace slipstream::node::redis {

std::vector<SentinelEvent> SentinelEvents::Look(absl::Span<const gossip::GroupStanding> standings) {
  std::vector<SentinelEvent> events;
  const std::map<std::string, std::string> masters = std::exchange(masters_, {});
  const std::set<std::string> sentinels = std::exchange(sentinels_, {});
  for (const gossip::GroupStanding& each : standings) {
    const std::string address = absl::StrCat(each.host, " ", each.port);
    const auto known = masters.find(each.group);
    const std::string& old = known == masters.end() ? address : known->second;
    if (known != masters.end()) masters_.insert(*known);
    if (sentinels_.insert(address).second && !sentinels.contains(address)) {
      events.push_back({"+sentinel", absl::StrCat("sentinel ", absl::Hex(each.node_id), " ",
                                                  address, " @ ", each.group, " ", old)});
    }
    if (&each != FindActive(standings, each.group)) continue;
    masters_[each.group] = address;
    if (known != masters.end() && old == address) continue;
    // A subscriber may know an earlier active node although this one has seen none.
    if (old != address) events.push_back({"+sdown", absl::StrCat("master ", each.group, " ", old)});
    events.push_back({"+switch-master", absl::StrCat(each.group, " ", old, " ", address)});
  }
  return events;
}

}  // namespace slipstream::node::redis
