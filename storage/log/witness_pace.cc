#include "storage/log/witness_pace.h"

#include <utility>

namespace slipstream::storage {

bool WitnessPace::Step(Lsn appended) {
  if (std::exchange(appended_, appended) != appended) {
    if (idle_step_count_ > 0 && idle_step_count_ < kLongPauseSteps) ++short_pause_count_;
    idle_step_count_ = 0;
    return false;
  }
  if (++idle_step_count_ == kLongPauseSteps) short_pause_count_ = 0;
  return short_pause_count_ < kShortPausesMax;
}

}  // namespace slipstream::storage
