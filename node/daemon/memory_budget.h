// MemoryBudget: how the memory of the machine, or of the container, is shared out by default.
#ifndef SLIPSTREAM_NODE_DAEMON_MEMORY_BUDGET_H_
#define SLIPSTREAM_NODE_DAEMON_MEMORY_BUDGET_H_

#include <cstdint>

namespace slipstream::node {

// The shares add up to the whole, as far as that reaches their least sizes.
struct MemoryBudget {
  uint64_t data_bytes = 0;  // 0: no limit.
  // Each of three: the calls of clients, those of peers, and the buffers of Redis connections.
  uint64_t call_bytes = 0;
  uint64_t watch_bytes = 0;
  uint64_t grpc_bytes = 0;
};

// `available_bytes` is 0 if the system does not tell.
MemoryBudget ShareOutMemory(uint64_t available_bytes);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_MEMORY_BUDGET_H_
