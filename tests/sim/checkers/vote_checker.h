// VoteChecker: a node that votes holds what it held in earlier runs, unless that is lost. Else two
// majorities could meet in a node that has forgotten. Without an epoch a node votes after a round,
// which brings back all of it. In an epoch it votes after the state transfer, which asks a majority
// and so brings back what a majority had.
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
  void OnEntered(size_t node, const gossip::Epoch&) override { in_epoch_.insert(node); }
  void OnDamaged(size_t node) override { excused_.insert(node); }
  void OnReplaced(size_t node, Replacement replacement) override;
  void OnGlance(size_t node, node::Replica& replica) override;

 private:
  Copies* const copies_;
  FailureLog* const failures_;
  // They need not know what they lack. A copy, old or another's, looks like a disk that was left
  // alone.
  std::set<size_t> excused_;
  std::set<size_t> in_epoch_;  // Their disks have an epoch.
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_VOTE_CHECKER_H_
