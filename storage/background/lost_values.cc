#include "storage/background/lost_values.h"

#include <algorithm>

#include "base/status_macros.h"

namespace slipstream::storage {
namespace {

// As MortalLook::cost.
constexpr size_t kJudgedEntriesPerStep = 16 << 10;
// While many are in quarantine, one of them expires at any moment.
constexpr size_t kWaitedPerJudgingStep = 16;

}  // namespace

void LostValues::NoteDropped(uint64_t expires_at_ms) {
  uint64_t last = last_expiry_ms_.load();
  while (expires_at_ms > last && !last_expiry_ms_.compare_exchange_weak(last, expires_at_ms)) {
  }
}

bool LostValues::IsDue(uint64_t now_ms) {
  if (now_ms < last_expiry_ms_) return true;
  if (stats_.count == 0 || now_ms < first_lost_ms_) return false;
  return now_ms >= stats_.last_expiry_ms || steps_to_wait_-- == 0;
}

absl::StatusOr<bool> LostValues::Step(uint64_t now_ms, MortalWalk walk, Toggle toggle) {
  if (!next_key_id_.has_value()) {
    if (!IsDue(now_ms)) return false;
    // Before the first look: what is dropped from here on is noted, or seen.
    last_expiry_ms_ = 0;
    first_lost_ms_ = UINT64_MAX;
    now_ms_ = now_ms;
    step_count_ = 0;
    found_ = {.total_count = stats_.total_count};
    next_key_id_.emplace();
  }
  ++step_count_;
  const auto visit = [this](const LocatedEntry& located) { Look(located); };
  for (size_t cost = 0; next_key_id_.has_value();) {
    if (cost >= kJudgedEntriesPerStep) return true;
    to_toggle_.clear();
    SLIP_ASSIGN_OR_RETURN(const MortalLook look, walk(*next_key_id_, /*until_ms=*/0, visit));
    for (const LocatedEntry& located : to_toggle_) SLIP_RETURN_IF_ERROR(toggle(located));
    next_key_id_ = look.next;
    cost += look.cost;
  }
  stats_ = found_;
  steps_to_wait_ = kWaitedPerJudgingStep * step_count_;
  return false;
}

void LostValues::Look(const LocatedEntry& located) {
  const Entry& entry = located.entry;
  if (!entry.value_dropped || collector_.Collects(entry)) return;
  if (entry.expires_at_ms <= now_ms_) {
    NoteDropped(entry.expires_at_ms);
    // Else a read has found its record damaged.
    if (located.damaged && stats_.count != 0) to_toggle_.push_back(located);
    return;
  }
  ++found_.count;
  found_.last_expiry_ms = std::max(found_.last_expiry_ms, entry.expires_at_ms);
  first_lost_ms_ = std::min(first_lost_ms_, entry.expires_at_ms);
  if (located.damaged) return;
  ++found_.total_count;
  to_toggle_.push_back(located);
}

}  // namespace slipstream::storage
