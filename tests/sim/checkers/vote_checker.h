// VoteChecker: a node that votes holds all that it held in earlier runs, unless it is lost.
// Else two majorities could meet in a node that has forgotten.
//
// A breach harms only when a read comes at the right moment, so it is looked for directly.
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_VOTE_CHECKER_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_VOTE_CHECKER_H_

#include <cstddef>
#include <set>

#include "tests/sim/checkers/checker.h"
#include "tests/sim/checkers/copies.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

class VoteChecker final : public Checker {
 public:
  // Both must outlive the checker.
  VoteChecker(Copies* copies, FailureLog* failures) : copies_(copies), failures_(failures) {}

  void OnStarted(size_t node, node::Replica& replica) override { OnGlance(node, replica); }
  void OnDamaged(size_t node) override { excused_.insert(node); }
  void OnReplaced(size_t node, Replacement replacement) override;
  void OnGlance(size_t node, node::Replica& replica) override;

 private:
  Copies* const copies_;
  FailureLog* const failures_;
  // They need not know what they lack. A copy, old or another's, looks like a disk that was left
  // alone.
  std::set<size_t> excused_;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_VOTE_CHECKER_H_
