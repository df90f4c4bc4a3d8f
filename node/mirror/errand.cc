#include "node/mirror/errand.h"

#include <string>
#include <utility>
#include <vector>

namespace slipstream::node {

Errand::Errand(Way way, MirrorState* state, const MirrorSides& sides, Fence* fence,
               Executor::Task then)
    : callbacks_(sides.callbacks),
      then_(std::move(then)),
      dirty_(state->options.dirty_bytes_max),
      search_(state, sides, &dirty_, [this] { Step(); }),
      copier_(way, state, sides, fence, &dirty_),
      // A new disk fetches nothing of a history, as that would bring back what has ended.
      searches_(way != Way::kFetch || !state->keeps) {
  const bool drops = way == Way::kMerge && state->resume->side == ResumeSide::kEdgeOnly;
  if (way == Way::kFetch) shared_.emplace(SharedValues::Use::kNote, state, sides, fence);
  if (drops && !state->keeps) shared_.emplace(SharedValues::Use::kFindFetched, state, sides, fence);
  // The search of a history begins with a check, which finds all that a merge has to decide.
  if (!state->keeps) dirty_.MarkIncomplete();
  Step();
}

void Errand::Step() {
  if (shared_.has_value() && (dirty_.size() == 0 || !searches_)) return StepShared();
  if (!searches_) return callbacks_.After(absl::ZeroDuration(), then_);
  if (!shared_.has_value()) search_.Step();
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

void Errand::StepShared() {
  shared_->Step([this](std::vector<std::string> fetched) {
    for (std::string& key : fetched) dirty_.AddFound(std::move(key), absl::UnixEpoch());
    if (shared_->is_done()) shared_.reset();
    Step();
  });
}

}  // namespace slipstream::node
