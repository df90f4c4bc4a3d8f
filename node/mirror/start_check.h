// Whether a mirror may make its copy equal to the owner, or whether that could destroy keys which
// exist nowhere else.
#ifndef SLIPSTREAM_NODE_MIRROR_START_CHECK_H_
#define SLIPSTREAM_NODE_MIRROR_START_CHECK_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/mirror/comparison.h"
#include "node/mirror/state/anchor.h"

namespace slipstream::node {

// What a run finds at its start.
struct MirrorStart {
  MirrorDirection direction = MirrorDirection::kDownload;
  Anchor anchor;
  absl::optional<Pairing> pairing;
  MirrorRoots roots;
  bool was_stopped = false;  // By the last run.
  // Of a download without a pairing: all its keys came from this cluster, under other prefixes.
  bool is_inherited = false;
  absl::optional<uint64_t> doomed_count = {};  // Of a download: the keys that it would delete.
};

// Returns whether the edge has mirrored with this anchor, and in this direction, before.
bool IsPaired(const MirrorStart& start);
// Returns whether CheckStart needs `doomed_count`, and lacks it.
bool NeedsDoomedCount(const MirrorStart& start);
// FAILED_PRECONDITION with the cause if the mirror must stop.
absl::Status CheckStart(const MirrorStart& start);

// Of a paired upload: returns whether the hub may have lost what it had taken.
bool HasHubGoneBack(const MirrorStart& start);
// Of an upload: returns whether it must stop, and has yet to fetch what it lacks.
bool NeedsFetch(const MirrorStart& start);
// Returns the stage in which it does so.
MirrorStage FetchStageOf(const MirrorStart& start);

// Returns a number that stays the same until the stop is ended, and is of this disk alone.
uint64_t StopIdOf(const MirrorStart& start, absl::string_view prefix, uint64_t node_id);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_START_CHECK_H_
