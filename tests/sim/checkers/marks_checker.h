// MarksChecker: a node holds all that its marks cover, and nothing but that and what it says is
// ahead. Its audit finds no fault without damage. In the end, marks cover every write that was
// acknowledged by a node which has kept its log and its marks.
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_MARKS_CHECKER_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_MARKS_CHECKER_H_

#include <cstddef>
#include <map>
#include <set>
#include <vector>

#include "gossip/marks/token.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/checkers/copies.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

class MarksChecker final : public Checker {
 public:
  // Both must outlive the checker.
  MarksChecker(Copies* copies, FailureLog* failures) : copies_(copies), failures_(failures) {}

  void OnAcknowledged(size_t node, const ExecutedWrite& write) override;
  void OnCrashed(size_t node) override;
  void OnStarted(size_t node, node::Replica& replica) override;
  void OnDamaged(size_t node) override { damaged_.insert(node); }
  void OnReplaced(size_t node, Replacement) override { acknowledged_.erase(node); }
  void OnGlance(size_t node, node::Replica& replica) override;
  void OnQuiesced(const std::vector<RestingNode>& nodes) override;

 private:
  void CheckMarks(size_t node, node::Replica& replica);
  void CheckAudit(size_t node, node::Replica& replica);

  Copies* const copies_;
  FailureLog* const failures_;
  std::map<size_t, node::Replica*> replicas_;     // Of the last starts.
  std::map<size_t, gossip::Token> acknowledged_;  // By each node, from its present log.
  std::set<size_t> damaged_;  // Their marks need not be true until they are repaired.
  std::set<size_t> unsaved_;  // Their last life has failed to save its marks.
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_MARKS_CHECKER_H_
