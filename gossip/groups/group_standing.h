// GroupStanding: what a member of a Redis group tells of itself. All members pass it on.
// The rules: docs/internals/redis_groups.md.
#ifndef SLIPSTREAM_GOSSIP_GROUPS_GROUP_STANDING_H_
#define SLIPSTREAM_GOSSIP_GROUPS_GROUP_STANDING_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/version.h"
#include "gossip/marks/token.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// A message has no more standings than this, and no longer text in one.
inline constexpr size_t kGroupStandingsMax = 128;
inline constexpr size_t kGroupTextBytesMax = 256;

enum class GroupRole : uint8_t { kStandby, kActive, kHandingOver };

// How well a node can serve Redis clients. A greater one is better.
enum class Ability : uint8_t {
  kNone,      // It sends them away, or is about to stop.
  kReadOnly,  // It takes no writes.
  kImpaired,  // It has a condition for which it should leave them to another.
  kFull,
};

struct GroupStanding {
  // A standby has all that the process `run` owes in `term`.
  struct Promise {
    uint64_t run = 0;
    uint64_t term = 0;
    friend bool operator==(const Promise&, const Promise&) = default;
  };
  // An operator wants `reign` to end.
  struct Request {
    uint64_t reign = 0;
    NodeId successor = 0;  // 0: any.
    friend bool operator==(const Request&, const Request&) = default;
  };

  bool is_active() const { return role != GroupRole::kStandby; }
  bool is_fresh() const { return age < down_after; }
  // Whether it stays active when it meets `rival`.
  bool Outranks(const GroupStanding& rival) const {
    return term != rival.term ? term > rival.term : node_id < rival.node_id;
  }

  std::string group = {};
  NodeId node_id = 0;
  uint64_t run = 0;       // Tells the processes of one node apart.
  uint64_t sequence = 0;  // Rises with each standing of that process.
  absl::Duration age = {};

  std::string name = {};
  std::string host = {};  // Where clients reach its Redis port.
  uint16_t port = 0;
  absl::Duration down_after = {};  // The silence after which it counts as gone.
  // Only reported, so that settings which differ are noticed.
  uint32_t users_crc = 0;
  bool runs_scripts = false;

  GroupRole role = GroupRole::kStandby;
  Ability ability = Ability::kNone;
  uint64_t term = 0;
  uint64_t reign = 0;  // While it is active: the term with which it took over.
  absl::Duration active_for = {};
  base::Version last_write = {};  // The last that it has acknowledged.
  Token owed = {};                // While it hands over: what its successor must have.
  NodeId successor = 0;           // Whom it has just handed over to.
  Promise promise = {};
  Request request = {};
};

// Returns the node to which clients of `group` should go; null if none is known.
const GroupStanding* FindActive(absl::Span<const GroupStanding> standings, absl::string_view group);

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_GROUPS_GROUP_STANDING_H_
