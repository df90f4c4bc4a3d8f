// SimulationResult: how one run has ended, and how much has happened in it.

#ifndef SLIPSTREAM_TESTS_SIM_SIMULATION_RESULT_H_
#define SLIPSTREAM_TESTS_SIM_SIMULATION_RESULT_H_

#include <cstdint>
#include <string>

#include "absl/types/optional.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

struct SimulationResult {
  uint64_t seed = 0;
  uint64_t trace_hash = 0;
  uint64_t operation_count = 0;  // Requests of clients that succeeded.
  uint64_t level_count = 0;      // Those above ONE.
  // Serial calls that succeeded before the faults ended, and terms; as far as they were judged.
  uint64_t serial_count = 0;
  uint64_t term_count = 0;
  uint64_t fault_count = 0;
  uint64_t node_count = 0;

  // Of the last lives of the nodes.
  uint64_t repair_count = 0;
  uint64_t evicted_count = 0;
  uint64_t checkpoint_count = 0;
  uint64_t compacted_segment_count = 0;

  // Of a run with churn.
  uint64_t epoch_count = 0;
  uint64_t discarded_count = 0;  // By the stale node that has discarded most.

  double converged_after_seconds = 0;  // After the faults ended, or a disk was damaged.
  absl::optional<Failure> failure;
  std::string trace_tail;  // After a failure.
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_SIMULATION_RESULT_H_
