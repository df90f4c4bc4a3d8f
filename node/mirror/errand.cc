#include "node/mirror/errand.h"

#include <utility>

namespace slipstream::node {

Errand::Errand(Way way, MirrorState* state, const MirrorSides& sides, Fence* fence,
               Executor::Task then)
    : callbacks_(sides.callbacks),
      then_(std::move(then)),
      dirty_(state->options.dirty_bytes_max),
      search_(state, sides, &dirty_, [this] { Step(); }),
      copier_(way, state, sides, fence, &dirty_) {
  dirty_.MarkIncomplete();
  Step();
}

void Errand::Step() {
  search_.Step();
  if (is_copying_) return;
  if (dirty_.size() == 0) {
    if (search_.is_done()) callbacks_.After(absl::ZeroDuration(), then_);
    return;
  }
  is_copying_ = true;
  copier_.CopyBatch([this] {
    is_copying_ = false;
    Step();
  });
}

}  // namespace slipstream::node
