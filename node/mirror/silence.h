// Silence: finds out when a hub node is gone. It counts bytes, not messages, as on a slow link the
// signs of life wait behind a large value.
#ifndef SLIPSTREAM_NODE_MIRROR_SILENCE_H_
#define SLIPSTREAM_NODE_MIRROR_SILENCE_H_

#include <cstdint>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/mirror/comparison.h"
#include "node/mirror/mirror_state.h"

namespace slipstream::node {

// It counts ticks, as the wall clock may jump. Not thread-safe; owned by the run.
class Silence {
 public:
  enum class Mirror { kAtRest, kWaiting };

  // `options` must outlive this object.
  Silence(const MirrorOptions* options, const MirrorSides& sides)
      : options_(*options), sides_(sides) {}

  void NoteLife();
  // Ends the callbacks if the node is gone. Call it once in each MirrorOptions::tick.
  void Tick(Mirror mirror);

 private:
  const MirrorOptions& options_;
  const MirrorSides sides_;
  absl::Duration length_;
  absl::Duration waited_;                 // The part of that in which an answer was due.
  absl::optional<uint64_t> moved_bytes_;  // At the last tick, if the time was nearly up.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_SILENCE_H_
