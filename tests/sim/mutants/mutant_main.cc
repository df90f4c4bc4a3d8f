// The program of every mutant_test: MUTANT short|churn|past|serial FIRST_SEED INVARIANT...
//
// Exits with 0 as soon as a seed breaks one of the invariants. After FIRST_SEED it takes only the
// seeds of sim_test, which the true code passes.
#include <algorithm>
#include <cstdint>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "base/check.h"
#include "tests/sim/simulation.h"

int main(int argc, char** argv) {
  namespace sim = slipstream::sim;
  uint64_t seed = 0;
  SLIP_CHECK(argc > 3 && absl::SimpleAtoi(argv[2], &seed));
  const sim::Kind kind = sim::ParseKind(argv[1]).value();
  for (uint64_t left = sim::kTestedSeedCount; left > 0; --left) {
    if (const auto failure = sim::RunSimulation(seed, kind).failure) {
      absl::PrintF("seed %d broke %s: %s\n", seed, failure->invariant, failure->what);
      if (std::count(argv + 3, argv + argc, failure->invariant) > 0) return 0;
    }
    seed = seed % sim::kTestedSeedCount + 1;
  }
  absl::PrintF("none of %d seeds finds the fault\n", sim::kTestedSeedCount);
  return 1;
}
