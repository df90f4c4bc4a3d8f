// Runs of a Redis group of two or three nodes among three to five members. A client counts at the
// active node, while one accident after the other strikes: a stop, a failover, a bad disk, a crash,
// a freeze, or a cut. The invariants are those of docs/internals/redis_groups.md:
//
//   "handover"    A handover loses no acknowledged write.
//   "one active"  Two nodes serve at once only across a cut.
//   "stays"       A node that serves the client keeps it, unless an accident strikes that node.
//   "settles"     Soon after each accident, one node is active and serves the client.
#ifndef SLIPSTREAM_TESTS_SIM_GROUPS_GROUPS_H_
#define SLIPSTREAM_TESTS_SIM_GROUPS_GROUPS_H_

#include <cstdint>

#include "tests/sim/simulation_result.h"

namespace slipstream::sim {

SimulationResult RunGroups(uint64_t seed);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_GROUPS_GROUPS_H_
