// RegisterChecker: a read above ONE returns nothing older than what a write or a read above ONE
// had returned before it began.
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_REGISTER_CHECKER_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_REGISTER_CHECKER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "base/version.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/checkers/copies.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

class RegisterChecker final : public Checker {
 public:
  // Both must outlive the checker.
  RegisterChecker(Copies* copies, FailureLog* failures) : copies_(copies), failures_(failures) {}

  void OnLevelAsked(const LevelCall& call) override;
  void OnLevelReached(const LevelCall& call, const base::Version& version) override;
  void OnReplaced(size_t node, Replacement replacement) override { disks_[node] = replacement; }

 private:
  // Whether a node votes that has forgotten `version` as it runs on an old copy. It does so until
  // it meets a peer that knows better: "Where it ends" in docs/internals/replication.md.
  bool IsForgottenByOldCopy(absl::string_view key, const base::Version& version);

  Copies* const copies_;
  FailureLog* const failures_;
  std::map<std::string, std::set<base::Version>> returned_;  // By key.
  std::map<uint64_t, base::Version> floors_;                 // Of the reads that have not returned.
  std::map<size_t, Replacement> disks_;                      // The last of each node.
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_REGISTER_CHECKER_H_
