// A run of a hub with edges: docs/internals/mirrors.md.
//
// The hub has one node or three. Two edges download `c/`, and the first uploads `e/`. In each round
// clients write on both sides, while nodes crash, links fail, the uploader's disk is wiped, put
// back or cloned, and the hub is restored or seems empty. Then the mirrors must come to rest with
// equal content, which is judged by listing both sides. Between rounds there may be one mishap,
// such as damage, a wrong clock, or an order that a clone gets too. In every fifth run the hub
// keeps the history. edge_judge.h has the rules for each write.
#ifndef SLIPSTREAM_TESTS_SIM_EDGES_EDGES_H_
#define SLIPSTREAM_TESTS_SIM_EDGES_EDGES_H_

#include <cstdint>

#include "tests/sim/simulation_result.h"

namespace slipstream::sim {

SimulationResult RunEdges(uint64_t seed);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_EDGES_EDGES_H_
