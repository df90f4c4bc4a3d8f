// RecheckSchedule: when the keys in quarantine are read again. A read may have failed for a cause
// that passes, so quarantine is only a guess. The rule: docs/internals/accidents.md, "Quarantine".
#ifndef SLIPSTREAM_NODE_READ_RECHECK_SCHEDULE_H_
#define SLIPSTREAM_NODE_READ_RECHECK_SCHEDULE_H_

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"

namespace slipstream::node {

// Times are of the steady clock. Not thread-safe; owned by the store.
class RecheckSchedule {
 public:
  static constexpr absl::Duration kPauseMin = absl::Milliseconds(250);
  static constexpr absl::Duration kPauseMax = absl::Minutes(10);
  // A pass looks at all entries, and a bad sector may take seconds to fail.
  static constexpr int kPausePerPassTime = 4;

  // Returns where the pass goes on, if one is under way or due. The first pass is due at once.
  // `arrival_count` is that of Quarantine; when it rises, the pauses start over.
  absl::optional<base::KeyId> Next(absl::Duration now, uint64_t arrival_count) {
    if (std::exchange(arrival_count_, arrival_count) != arrival_count) pause_ = {};
    const absl::Duration pause = std::max({pause_, kPauseMin, kPausePerPassTime * pass_time_});
    if (!next_.has_value() && now >= ended_at_ + pause) {
      next_.emplace();
      began_at_ = now;
    }
    return next_;
  }

  // The step under way has read a key again. So the disk may have been mended during this pass, and
  // the next one follows after the least pause.
  void NoteRestored() { has_restored_ = true; }

  // A step has stopped before `next`, or has ended the pass.
  void NoteStep(absl::Duration now, const absl::optional<base::KeyId>& next) {
    next_ = next;
    if (next_.has_value()) return;
    ended_at_ = now;
    pass_time_ = now - began_at_;
    pause_ = std::clamp(2 * pause_, kPauseMin, kPauseMax);
    if (std::exchange(has_restored_, false)) pause_ = pass_time_ = {};
  }

 private:
  absl::optional<base::KeyId> next_;
  uint64_t arrival_count_ = 0;
  absl::Duration pause_;
  absl::Duration began_at_;
  absl::Duration ended_at_ = -absl::InfiniteDuration();
  absl::Duration pass_time_;
  bool has_restored_ = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_READ_RECHECK_SCHEDULE_H_
