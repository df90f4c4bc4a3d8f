// Shared: what all connections of a port have in common.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_SHARED_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_SHARED_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/duration_histogram.h"
#include "gossip/groups/group_standing.h"
#include "node/redis/commands/census.h"
#include "node/redis/commands/notices.h"
#include "node/redis/format/key_rules.h"
#include "node/redis/format/users.h"
#include "node/redis/group/group.h"
#include "node/redis/lua/script_cache.h"
#include "node/service/service.h"

namespace slipstream::node::redis {

// Thread-safe. All but the first count from the start of the node.
struct PortCounts {
  std::atomic<uint64_t> connection_count = 0;
  std::atomic<uint64_t> accepted_count = 0;
  std::atomic<uint64_t> command_count = 0;
  std::atomic<uint64_t> error_count = 0;
  std::atomic<uint64_t> refusal_count = 0;
  std::atomic<uint64_t> other_writer_count = 0;  // As UpdateResult::follows_other_node.
  std::atomic<uint64_t> hit_count = 0;           // Keys that reading commands have found.
  std::atomic<uint64_t> miss_count = 0;
  std::atomic<uint64_t> received_bytes = 0;
  std::atomic<uint64_t> sent_bytes = 0;
  base::DurationHistogram turn_durations{base::kLatencyBounds};
};

// What INFO tells of the process.
struct ProcessFigures {
  int64_t id = 0;
  uint16_t port = 0;
  absl::Duration uptime = {};
  absl::Duration user_time = {};
  absl::Duration system_time = {};
  uint64_t resident_bytes = 0;
};

// Thread-safe. What it points to must outlive the connections.
struct Shared {
  absl::Time Now() const { return service->host->Now(); }
  bool is_standby() const { return group != nullptr && !group->is_active(); }
  // Tells the operator that `command` has failed, if `status` has a cause for that: see CauseOf.
  void NoteRefusal(absl::string_view command, const absl::Status& status) const;

  const Service* service = nullptr;
  const KeyRules* rules = nullptr;
  ScriptCache* scripts = nullptr;                       // Null if scripts are off.
  std::function<std::shared_ptr<const Users>()> users;  // Returns null without a users file.
  std::function<ProcessFigures()> process;
  Group* group = nullptr;  // Null without --redis-group.
  std::function<std::vector<gossip::GroupStanding>()> standings = {};  // As GroupNews::List.
  mutable PortCounts counts = {};
  mutable Notices notices = {};
  mutable Census census = {};
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_SHARED_H_
