// CostChecker: repair costs what differs (P5). It adds up what lists and descents take on the wire,
// and knows nothing of what the nodes count.
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_COST_CHECKER_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_COST_CHECKER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/types/optional.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

// Not thread-safe; owned by the simulation.
class CostChecker final : public Checker {
 public:
  // `failures` must outlive the checker.
  explicit CostChecker(FailureLog* failures) : failures_(failures) {}

  void OnStarted(size_t, node::Replica&) override { ++life_count_; }
  void OnFallenBehind(const Lag& lag) override;
  void OnSearched(size_t node, size_t peer, size_t bytes) override;

 private:
  FailureLog* const failures_;
  uint64_t life_count_ = 0;
  absl::optional<Lag> lag_;
  std::map<std::pair<size_t, size_t>, uint64_t> bytes_;  // By node and peer, since then.
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_COST_CHECKER_H_
