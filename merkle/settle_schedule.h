// SettleSchedule: how much of a node's time goes to settling its tree in the background.
//
// While clients write steadily no two nodes have the same root, and what is hashed is soon to be
// hashed again. So settling gets little then, and catches up when they write less.
#ifndef SLIPSTREAM_MERKLE_SETTLE_SCHEDULE_H_
#define SLIPSTREAM_MERKLE_SETTLE_SCHEDULE_H_

#include <cstdint>

#include "absl/time/time.h"

namespace slipstream::merkle {

// Not thread-safe. All moments are of one steady clock.
class SettleSchedule {
 public:
  // A node is busy from so many changes in a period on, until a whole period has had fewer.
  static constexpr absl::Duration kPeriod = absl::Milliseconds(200);
  static constexpr uint64_t kBusyChangeCount = 20;
  // A busy node hashes so many entries a second, which takes some thousandths of a core.
  static constexpr double kBusyEntriesPerSecond = 2'000;
  // For this share of the time, settling may have its one read under way.
  static constexpr double kBusyDiskShare = 0.1;
  static constexpr double kQuietDiskShare = 0.5;

  struct Step {
    absl::Duration began_at = -absl::InfiniteDuration();
    absl::Duration took = absl::ZeroDuration();
    uint64_t entry_count = 0;
    bool has_read_disk = false;
  };

  // Takes a reading of Tree::mark_count.
  void NoteChanges(uint64_t mark_count, absl::Duration now);
  void NoteStep(const Step& step) { last_ = step; }
  // It comes nearer when the node stops being busy.
  absl::Duration next_step_at() const;

 private:
  absl::Duration period_end_ = -absl::InfiniteDuration();
  uint64_t mark_count_ = 0;  // When the period began.
  bool is_busy_ = false;
  Step last_;
};

}  // namespace slipstream::merkle

#endif  // SLIPSTREAM_MERKLE_SETTLE_SCHEDULE_H_
