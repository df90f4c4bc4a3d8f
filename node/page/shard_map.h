// ShardMap: how each of the 256 shards of one member stands to this node's, and how far the repair
// of those that differ has come. What the states mean to an operator: docs/page.md.
//
// A shard is known to have been equal when the two roots were, when its two digests were, and as of
// the replica's last agreement (gossip/agreement.h). Shards that take writes are rarely
// caught equal, so it is by these times that a write on its way is told from a difference.
#ifndef SLIPSTREAM_NODE_PAGE_SHARD_MAP_H_
#define SLIPSTREAM_NODE_PAGE_SHARD_MAP_H_

#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "node/page/own_shards.h"
#include "node/replica/replica_types.h"

namespace slipstream::node {

// The values are what the page is sent.
enum class ShardState : char {
  kEqual = '=',    // Of a member that is down: unchanged here since it was equal.
  kMoving = '~',   // It takes writes, and was equal a short while ago.
  kDiffers = 'x',  // Of a member that is down also: changed here since it was equal.
  kUnknown = '?',
};
using ShardStates = std::array<ShardState, base::kShardCount>;

// From when a first shard differs until none does, whichever nodes move the records.
struct ShardRepair {
  ShardSet shards;  // All that have differed.
  size_t healed_count = 0;
  absl::optional<absl::Duration> ended_at;
};

// Thread-compatible. Each look at this node's shards is followed by OnLook, perhaps OnCompared, and
// Conclude.
class ShardMap {
 public:
  // A shard that was unequal for this long, and has not changed here, waits for no push.
  static constexpr absl::Duration kPushPatience = absl::Seconds(3);
  // A member's root that is older than this is no reason not to ask.
  static constexpr absl::Duration kRootAgeMax = absl::Seconds(2);

  // They follow the cycle of gossip, which changes with the members and with the interval.
  struct AgeLimits {
    // A shard that takes writes differs if it has not been known to be equal for this long.
    absl::Duration patience;
    // Among many members, a root may be older than kRootAgeMax by this much.
    absl::Duration root_delay;
  };

  // `own` must outlive the map.
  explicit ShardMap(const OwnShards* own) : own_(own) {}

  // Takes what the replica knows of the member. `wall` is the wall clock's time of the look.
  void OnLook(const MemberState& member, absl::Time wall, const AgeLimits& limits);
  // Whether to ask the member would tell anything.
  bool WantsComparison() const;
  void OnCompared(const ShardSet& differing);
  // Returns the states, and brings repair() up to date.
  ShardStates Conclude();

  // The one under way, or the last one; of no shards if there was none.
  const ShardRepair& repair() const { return repair_; }

 private:
  static constexpr absl::Duration kNever = -absl::InfiniteDuration();

  struct Shard {
    void NoteEqual(absl::Duration at);

    absl::Duration equal_at = kNever;
    // The last comparisons, if they found it unequal and nothing later is known.
    absl::Duration unequal_since = kNever;
    absl::Duration unequal_at = kNever;
  };

  ShardState StateOf(int index) const;

  const OwnShards* const own_;
  absl::Duration patience_;  // As of the last look.
  std::array<Shard, base::kShardCount> shards_;
  bool reachable_ = false;
  bool worth_asking_ = false;
  uint64_t run_ = 0;                 // As NodeSummary's.
  absl::Duration away_at_ = kNever;  // The last look that found the member down, or started anew.
  ShardRepair repair_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_PAGE_SHARD_MAP_H_
