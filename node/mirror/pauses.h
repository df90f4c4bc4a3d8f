// How long a mirror pauses between two runs.
#ifndef SLIPSTREAM_NODE_MIRROR_PAUSES_H_
#define SLIPSTREAM_NODE_MIRROR_PAUSES_H_

#include "absl/time/time.h"
#include "node/mirror/mirror_state.h"

namespace slipstream::node {

inline constexpr absl::Duration kFirstPause = absl::Milliseconds(200);

enum class RunFailure {
  kCheap,
  kCostly,   // It failed while it caught up, so the hub has worked in vain.
  kRefused,  // Only somebody's deed will end it.
};

// Returns the pause that follows `last` while the hub refuses. It grows more slowly once it is
// long, and so stays below a third of the time for which the refusal has lasted.
absl::Duration PauseAfterRefusal(absl::Duration last, const MirrorOptions& options);

// Returns the pause after `failure`, where `last` followed `last_failure`. Beyond `pause_max` a
// pause grows only while the runs fail alike: a hub that recovers fails in another way first.
absl::Duration PauseAfter(RunFailure failure, absl::Duration last, RunFailure last_failure,
                          const MirrorOptions& options);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_PAUSES_H_
