#include "tests/sim/scheduler.h"

#include <algorithm>

namespace slipstream::sim {

void Scheduler::At(absl::Time time, Action action) {
  actions_.try_emplace({absl::ToUnixNanos(std::max(time, now_)), ++action_count_}, time,
                       std::move(action));
}

void Scheduler::RunUntil(absl::Time end, const std::function<bool()>& stop) {
  while (!actions_.empty() && actions_.begin()->second.first <= end) {
    auto node = actions_.extract(actions_.begin());
    now_ = std::max(now_, node.mapped().first);
    node.mapped().second();
    if (stop()) return;
  }
  now_ = std::max(now_, end);
}

}  // namespace slipstream::sim
