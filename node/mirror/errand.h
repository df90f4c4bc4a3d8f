// Errand: one pass over the keys that differ, for a mirror that may not follow yet. It fetches what
// a stopped upload lacks, merges the two sides for a resume, or counts what a download would
// delete.
#ifndef SLIPSTREAM_NODE_MIRROR_ERRAND_H_
#define SLIPSTREAM_NODE_MIRROR_ERRAND_H_

#include "absl/types/optional.h"
#include "node/mirror/copier.h"
#include "node/mirror/dirty_set.h"
#include "node/mirror/fence.h"
#include "node/mirror/mirror_state.h"
#include "node/mirror/search.h"
#include "node/mirror/shared_values.h"

namespace slipstream::node {

// Not thread-safe; owned by the run.
class Errand {
 public:
  // Begins. `state` and `fence` must outlive it. `then` runs in a turn of its own, and may destroy
  // the errand.
  Errand(Way way, MirrorState* state, const MirrorSides& sides, Fence* fence, Executor::Task then);

  const Search& search() const { return search_; }
  const Copier& copier() const { return copier_; }

 private:
  void Step();
  void StepShared();

  Callbacks& callbacks_;
  const Executor::Task then_;
  DirtySet dirty_;
  Search search_;
  Copier copier_;
  const bool searches_;
  bool is_copying_ = false;
  absl::optional<SharedValues> shared_;  // While the equal keys are looked at, which comes first.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_MIRROR_ERRAND_H_
