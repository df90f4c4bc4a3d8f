// Whether a mirror may make its copy equal to the owner, or whether that could destroy keys which
// exist nowhere else.
#ifndef SLIPSTREAM_NODE_MIRROR_START_CHECK_H_
#define SLIPSTREAM_NODE_MIRROR_START_CHECK_H_

#include "absl/status/status.h"
#include "absl/types/optional.h"
#include "node/mirror/anchor.h"
#include "node/mirror/comparison.h"

namespace slipstream::node {

// What a run finds at its start.
struct MirrorStart {
  MirrorDirection direction = MirrorDirection::kDownload;
  Anchor anchor;
  absl::optional<Pairing> pairing;
  MirrorRoots roots;
  bool was_stopped = false;  // By the last run.
};

// Returns whether the edge has mirrored with this anchor, and in this direction, before.
bool IsPaired(const MirrorStart& start);

// FAILED_PRECONDITION with the cause if the mirror must stop.
absl::Status CheckStart(const MirrorStart& start);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_START_CHECK_H_
