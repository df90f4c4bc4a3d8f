// RewriteChecker: no serial read of kMixedKey undoes a put that has reached its level.
//
// A read undoes a put if it gives an older state a version above that put. Only a leader that knows
// of two unsure terms is excused, and the first leader never is.
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_REWRITE_CHECKER_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_REWRITE_CHECKER_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/version.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

class RewriteChecker final : public Checker {
 public:
  // `failures` must outlive the checker.
  explicit RewriteChecker(FailureLog* failures) : failures_(failures) {}

  void OnExecuted(size_t node, const ExecutedWrite& write) override;
  void OnLevelReached(const LevelCall& call, const base::Version& version) override;
  void OnQuiesced(const std::vector<RestingNode>&) override;

 private:
  FailureLog* const failures_;
  std::map<std::string, base::Version> versions_ = {{"", {}}};  // By value; empty means absent.
  std::map<base::Version, base::Version> rewritten_;            // The old version, by the new one.
  std::set<base::Version> acknowledged_;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_REWRITE_CHECKER_H_
