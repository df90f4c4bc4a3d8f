// A run in which one machine at a time has a clock that is wrong for several graces, or a disk that
// loses sectors and flips bits. The cluster has one node, or three.
//
// It judges by what clients read, at the Redis port too. The struck node answers rightly or
// refuses. Afterwards every copy has the values that were acknowledged, new keys live their time,
// and no damaged file is left.
#ifndef SLIPSTREAM_TESTS_SIM_MACHINES_MACHINES_H_
#define SLIPSTREAM_TESTS_SIM_MACHINES_MACHINES_H_

#include <cstdint>

#include "tests/sim/simulation_result.h"

namespace slipstream::sim {

SimulationResult RunMachines(uint64_t seed);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_MACHINES_MACHINES_H_
