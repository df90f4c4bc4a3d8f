// SentinelEvents: what a node publishes on the channels of a Redis Sentinel.
#ifndef SLIPSTREAM_NODE_REDIS_GROUP_SENTINEL_EVENTS_H_
#define SLIPSTREAM_NODE_REDIS_GROUP_SENTINEL_EVENTS_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "gossip/groups/group_standing.h"

namespace slipstream::node::redis {

// The channels that clients of a Sentinel listen to. Only the first three get messages. The last
// is how node-redis spells the first.
inline constexpr absl::string_view kSentinelChannels[] = {"+switch-master",
                                                          "+sdown",
                                                          "+sentinel",
                                                          "-sdown",
                                                          "+odown",
                                                          "-odown",
                                                          "+slave",
                                                          "+slave-reconf-done",
                                                          "+reset-master",
                                                          "+reboot",
                                                          "+replica-reconf-done",
                                                          "+failover-end",
                                                          "switch-master"};

struct SentinelEvent {
  absl::string_view channel;
  std::string text;
};

// Not thread-safe.
class SentinelEvents {
 public:
  // Returns what has happened since the last look.
  std::vector<SentinelEvent> Look(absl::Span<const gossip::GroupStanding> standings);

 private:
  std::map<std::string, std::string> masters_;  // The last address of each group.
  std::set<std::string> sentinels_;             // Their addresses.
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_GROUP_SENTINEL_EVENTS_H_
