// StepSize: how many entries a long call looks at in one step.
//
// As many as take some tenths of a second, however slow the disk is. So the client hears something
// about so often, or the call notices that it is gone, and other calls get their turn.
#ifndef SLIPSTREAM_NODE_SERVICE_RANGES_STEP_SIZE_H_
#define SLIPSTREAM_NODE_SERVICE_RANGES_STEP_SIZE_H_

#include <algorithm>
#include <cstddef>

#include "absl/time/time.h"

namespace slipstream::node {

// Not thread-safe.
class StepSize {
 public:
  size_t visited_max() const { return visited_max_; }

  // Takes note of how long a step of this size took.
  void Adapt(absl::Duration taken) {
    visited_max_ = taken > kStepTime ? std::max(visited_max_ / 2, kVisitedMin)
                                     : std::min(visited_max_ * 2, kVisitedMax);
  }

 private:
  static constexpr absl::Duration kStepTime = absl::Milliseconds(200);
  static constexpr size_t kVisitedMin = 32;
  static constexpr size_t kVisitedMax = 10'000;

  size_t visited_max_ = 256;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_RANGES_STEP_SIZE_H_
