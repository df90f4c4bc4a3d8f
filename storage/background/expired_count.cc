#include "storage/background/expired_count.h"

#include <algorithm>
#include <cstddef>

#include "base/status_macros.h"

namespace slipstream::storage {
namespace {

// As MortalLook::cost. A step takes some milliseconds.
constexpr size_t kCountedEntriesPerStep = 16 << 10;
// Not by the time that a count took, as other work may have come between its steps.
constexpr absl::Duration kRestPerStep = absl::Milliseconds(100);
constexpr absl::Duration kRestMin = absl::Milliseconds(250);

}  // namespace

void ExpiredCount::NoteWritten(const Entry& entry) {
  if (entry.expires_at_ms != 0) NoteExpiry(entry.expires_at_ms);
}

void ExpiredCount::NoteExpiry(uint64_t expires_at_ms) {
  uint64_t next = next_expiry_ms_.load();
  while (expires_at_ms < next && !next_expiry_ms_.compare_exchange_weak(next, expires_at_ms)) {
  }
}

bool ExpiredCount::IsDue(absl::Time now, const Store& store) const {
  if (now < began_at_) return true;  // The clock was set back.
  if (now < rests_until_) return false;
  return IsExpired(next_expiry_ms_, now) || (count() != 0 && store != store_);
}

absl::StatusOr<bool> ExpiredCount::Step(absl::Time now, const Store& store, MortalWalk walk) {
  if (!next_key_id_.has_value()) {
    if (!IsDue(now, store)) return false;
    // Before the first look: what is written from here on is noted, or seen.
    next_expiry_ms_ = UINT64_MAX;
    began_at_ = now;
    store_ = store;
    next_key_id_.emplace();
    found_count_ = step_count_ = 0;
  }
  ++step_count_;
  const auto until_ms = static_cast<uint64_t>(std::max<int64_t>(absl::ToUnixMillis(began_at_), 0));
  const auto visit = [this](const LocatedEntry& located) { Look(located); };
  for (size_t cost = 0; next_key_id_.has_value();) {
    if (cost >= kCountedEntriesPerStep) return true;
    SLIP_ASSIGN_OR_RETURN(const MortalLook look, walk(*next_key_id_, until_ms, visit));
    NoteExpiry(look.passed_due_ms);
    next_key_id_ = look.next;
    cost += look.cost;
  }
  count_ = found_count_;
  rests_until_ = now + std::max(kRestPerStep * step_count_, kRestMin);
  return false;
}

void ExpiredCount::Look(const LocatedEntry& located) {
  const Entry& entry = located.entry;
  if (entry.expires_at_ms == 0) return;
  // Even if it is damaged: it stands for the later ones, which the walk passes over.
  if (!IsHidden(entry, began_at_)) return NoteWritten(entry);
  if (!located.damaged && !IsCollectable(entry, store_.floor)) ++found_count_;
}

}  // namespace slipstream::storage
