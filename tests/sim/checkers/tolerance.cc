#include "tests/sim/checkers/tolerance.h"

namespace slipstream::sim {

void Tolerance::OnDamaged(size_t node) {
  forgetful_.insert(node);
  if (2 * forgetful_.size() >= node_count_) is_exceeded_ = true;
}

void Tolerance::OnReplaced(size_t node, Replacement replacement) {
  if (replacement != Replacement::kEmpty) is_exceeded_ = true;
  OnDamaged(node);
}

}  // namespace slipstream::sim
