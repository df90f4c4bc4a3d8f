#include "merkle/settle_schedule.h"

#include <algorithm>

namespace slipstream::merkle {

void SettleSchedule::NoteChanges(uint64_t mark_count, absl::Duration now) {
  const bool are_many = mark_count - mark_count_ >= kBusyChangeCount;
  is_busy_ = are_many || (is_busy_ && now < period_end_);
  if (now < period_end_) return;
  period_end_ = now + kPeriod;
  mark_count_ = mark_count;
}

absl::Duration SettleSchedule::next_step_at() const {
  absl::Duration distance = absl::ZeroDuration();
  if (is_busy_)
    distance = absl::Seconds(static_cast<double>(last_.entry_count) / kBusyEntriesPerSecond);
  if (last_.has_read_disk) {
    // A step that a frozen process or a hanging disk has drawn out earns no long rest.
    const absl::Duration took = std::min(last_.took, absl::Seconds(1));
    distance = std::max(distance, took / (is_busy_ ? kBusyDiskShare : kQuietDiskShare));
  }
  return last_.began_at + distance;
}

}  // namespace slipstream::merkle
