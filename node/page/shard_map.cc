#include "node/page/shard_map.h"

#include <algorithm>

namespace slipstream::node {

void ShardMap::Shard::NoteEqual(absl::Duration at) {
  equal_at = std::max(equal_at, at);
  if (at >= unequal_at) unequal_since = unequal_at = kNever;
}

void ShardMap::OnLook(const MemberState& member, absl::Time wall, const AgeLimits& limits) {
  patience_ = limits.patience;
  const absl::Duration now = own_->looked_at;
  const uint64_t run = member.summary.has_value() ? member.summary->run : 0;
  // Who comes back may hold anything: writes of its own, or an empty disk.
  if (member.reachable && (!reachable_ || run != run_)) {
    shards_.fill({});
    if (reachable_) away_at_ = now;
  }
  const absl::Duration agreed_at =
      now - (wall - member.last_agreed_at.value_or(absl::InfinitePast()));
  // It lies in the future for a moment when the wall clock is set back.
  const bool agreement_counts = away_at_ < agreed_at && agreed_at <= now;
  const bool comparable =
      member.summary.has_value() && !member.summary->settling && !own_->settling;
  const bool same_root = comparable && own_->root == member.summary->root;
  const bool is_root_fresh = member.last_seen >= wall - kRootAgeMax - limits.root_delay;
  for (Shard& shard : shards_) {
    if (agreement_counts) shard.NoteEqual(agreed_at);
    // An old root does not overrule a comparison.
    if (same_root && (is_root_fresh || shard.unequal_at == kNever)) shard.NoteEqual(now);
  }
  worth_asking_ = member.reachable && comparable && !(same_root && is_root_fresh);
  reachable_ = member.reachable;
  run_ = run;
  if (!reachable_) away_at_ = now;
}

bool ShardMap::WantsComparison() const {
  if (!worth_asking_) return false;
  // While every shard takes writes, the member would hash them only to say so.
  for (int index = 0; index < base::kShardCount; ++index) {
    const bool is_written = own_->changed_at[index] == own_->looked_at;
    if (!is_written || StateOf(index) != ShardState::kMoving) return true;
  }
  return false;
}

void ShardMap::OnCompared(const ShardSet& differing) {
  const absl::Duration now = own_->looked_at;
  for (int index = 0; index < base::kShardCount; ++index) {
    Shard& shard = shards_[index];
    if (!differing[index]) {
      shard.NoteEqual(now);
      continue;
    }
    if (shard.unequal_since == kNever) shard.unequal_since = now;
    shard.unequal_at = now;
  }
}

ShardStates ShardMap::Conclude() {
  ShardStates states;
  ShardSet differing;
  ShardSet unknown;
  for (int index = 0; index < base::kShardCount; ++index) {
    states[index] = StateOf(index);
    differing[index] = states[index] == ShardState::kDiffers;
    unknown[index] = states[index] == ShardState::kUnknown;
  }
  if (differing.any() && repair_.ended_at.has_value()) repair_ = {};
  repair_.shards |= differing;
  if (repair_.shards.any() && !repair_.ended_at.has_value()) {
    repair_.healed_count = (repair_.shards & ~differing & ~unknown).count();
    if (repair_.healed_count == repair_.shards.count()) repair_.ended_at = own_->looked_at;
  }
  return states;
}

ShardState ShardMap::StateOf(int index) const {
  const Shard& shard = shards_[index];
  const absl::Duration changed_at = own_->changed_at[index];
  const bool keeps_up = reachable_ && own_->looked_at - shard.equal_at <= patience_;
  if (shard.unequal_at != kNever) {
    const absl::Duration at_rest = shard.unequal_at - std::max(shard.unequal_since, changed_at);
    return keeps_up && at_rest < kPushPatience ? ShardState::kMoving : ShardState::kDiffers;
  }
  if (shard.equal_at == kNever || (reachable_ && !keeps_up)) return ShardState::kUnknown;
  if (shard.equal_at >= changed_at) return ShardState::kEqual;
  return reachable_ ? ShardState::kMoving : ShardState::kDiffers;
}

}  // namespace slipstream::node
