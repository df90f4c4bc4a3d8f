// EpochChecker: no two nodes enter different epochs of one number. It also tells the rest of a run
// which epoch is the latest.

#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_EPOCH_CHECKER_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_EPOCH_CHECKER_H_

#include <cstddef>
#include <cstdint>
#include <map>

#include "gossip/members/epoch.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

class EpochChecker final : public Checker {
 public:
  // `failures` must outlive the checker.
  explicit EpochChecker(FailureLog* failures) : failures_(failures) {}

  void OnEntered(size_t node, const gossip::Epoch& epoch) override;

  // No epoch before the first.
  const gossip::Epoch& latest() const { return epochs_.rbegin()->second; }

 private:
  FailureLog* const failures_;
  std::map<uint64_t, gossip::Epoch> epochs_ = {{0, {}}};
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_EPOCH_CHECKER_H_
