// Simulation: one run of a whole cluster from one seed. Start reading tests/sim/ here.
//
// Everything is drawn from the seed: how many nodes, their options and clocks, what clients do,
// what breaks and when. Faults and clients go on for a while; then everything heals, the cluster
// gets time to come to rest, and the checkers have the last word.
#ifndef SLIPSTREAM_TESTS_SIM_SIMULATION_H_
#define SLIPSTREAM_TESTS_SIM_SIMULATION_H_

#include <cstdint>
#include <string>

#include "absl/types/optional.h"
#include "tests/sim/failure.h"
#include "tests/sim/simulation_config.h"

namespace slipstream::sim {

struct SimulationResult {
  uint64_t seed = 0;
  uint64_t trace_hash = 0;
  uint64_t operation_count = 0;  // Requests of clients that succeeded.
  uint64_t level_count = 0;      // Those above ONE.
  uint64_t fault_count = 0;
  uint64_t node_count = 0;

  // Of the last lives of the nodes.
  uint64_t repair_count = 0;
  uint64_t evicted_count = 0;
  uint64_t checkpoint_count = 0;
  uint64_t compacted_segment_count = 0;

  double converged_after_seconds = 0;  // After the faults ended, or a disk was damaged.
  absl::optional<Failure> failure;
  std::string trace_tail;  // After a failure.
};

// The short runs of the seeds from 1 to this are made for every change.
inline constexpr uint64_t kTestedSeedCount = 50;

// Runs `seed` from start to end.
SimulationResult RunSimulation(uint64_t seed, Length length = Length::kShort);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_SIMULATION_H_
