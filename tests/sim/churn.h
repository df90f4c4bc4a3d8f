// Churn: one run from one seed in which the members change and deletes are forgotten.
//
// Three of five machines found a cluster with a grace of a fraction of a second. Beside the faults
// of every run, an Operator changes the members and takes disks away. At the end all members must
// be ready in one epoch, agree, and have forgotten every deleted and expired key.

#ifndef SLIPSTREAM_TESTS_SIM_CHURN_H_
#define SLIPSTREAM_TESTS_SIM_CHURN_H_

#include <cstdint>

#include "tests/sim/simulation_result.h"

namespace slipstream::sim {

SimulationResult RunChurn(uint64_t seed);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHURN_H_
