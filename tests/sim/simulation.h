// Simulation: one run of a whole cluster from one seed. Start reading tests/sim/ here.
//
// Everything is drawn from the seed: how many nodes, their options and clocks, what clients do,
// what breaks and when. Faults and clients go on for a while; then everything heals, the cluster
// gets time to come to rest, and the checkers have the last word.
#ifndef SLIPSTREAM_TESTS_SIM_SIMULATION_H_
#define SLIPSTREAM_TESTS_SIM_SIMULATION_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "tests/sim/simulation_config.h"
#include "tests/sim/simulation_result.h"

namespace slipstream::sim {

// All runs but the long and the wide ones of the seeds from 1 to this are made for every change.
inline constexpr uint64_t kTestedSeedCount = 50;

// Returns the kind that is called "short", or as a flag of sim_main: "long", "churn" and so on.
absl::optional<Kind> ParseKind(absl::string_view name);

// Runs `seed` from start to end.
SimulationResult RunSimulation(uint64_t seed, Kind kind = Kind::kShort);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_SIMULATION_H_
