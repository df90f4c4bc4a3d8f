// A run of a cluster with a past. It begins as one node, grows by --join, and collects. Then one
// machine at a time has an accident: it goes back to a copy from any earlier moment, loses its
// disk, is replaced by a clone, or gets another address.
//
// The sound majority must lose nothing, and serve all the while. The machine must come back by
// itself, or status must name the command that brings it back.
#ifndef SLIPSTREAM_TESTS_SIM_PAST_H_
#define SLIPSTREAM_TESTS_SIM_PAST_H_

#include <cstdint>

#include "tests/sim/simulation_result.h"

namespace slipstream::sim {

SimulationResult RunPast(uint64_t seed);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_PAST_H_
