// WitnessPace: decides when a log is idle enough to be given a witness.
//
// Every frame bears witness to those before it. Under a trickle of writes a witness in each pause
// would double what the device writes, only to say so a little sooner.
#ifndef SLIPSTREAM_STORAGE_LOG_WITNESS_PACE_H_
#define SLIPSTREAM_STORAGE_LOG_WITNESS_PACE_H_

#include <cstdint>

#include "storage/entry.h"

namespace slipstream::storage {

// Not thread-safe; owned by Log. It has no clock, and counts time in steps of maintenance.
class WitnessPace {
 public:
  // A pause of so many steps is long. A node takes at least twenty in a second.
  static constexpr uint64_t kLongPauseSteps = 40;
  // After so many short pauses in a row, only a long one gets a witness.
  static constexpr uint64_t kShortPausesMax = 4;

  explicit WitnessPace(Lsn appended) : appended_(appended) {}

  // Takes a step at which the log ends at `appended`. Returns whether it should have a witness.
  bool Step(Lsn appended);
  // Lets the present pause have its witness, however short it is.
  void Hurry() { short_pause_count_ = 0; }

 private:
  Lsn appended_;
  uint64_t idle_step_count_ = 0;
  uint64_t short_pause_count_ = 0;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_LOG_WITNESS_PACE_H_
