#include "node/daemon/memory_budget.h"

#include <algorithm>

namespace slipstream::node {

MemoryBudget ShareOutMemory(uint64_t available_bytes) {
  constexpr uint64_t kShareBytesMin = 32 << 20;  // The largest request and its answer fit.
  constexpr uint64_t kShareBytesMax = 512 << 20;
  const uint64_t quarter = available_bytes / 4 >> 20 << 20;
  const auto bounded = [&](uint64_t bytes) {
    return available_bytes == 0 ? kShareBytesMax
                                : std::clamp(bytes >> 20 << 20, kShareBytesMin, kShareBytesMax);
  };
  return {.data_bytes = quarter,
          .call_bytes = bounded(quarter / 2),
          .watch_bytes = bounded(quarter / 2),
          .grpc_bytes = bounded(quarter)};
}

}  // namespace slipstream::node
