// SessionChecker: a client that carries its token from node to node reads nothing older than what
// it has read or written, and its writes win over both.
#ifndef SLIPSTREAM_TESTS_SIM_CHECKERS_SESSION_CHECKER_H_
#define SLIPSTREAM_TESTS_SIM_CHECKERS_SESSION_CHECKER_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "base/version.h"
#include "tests/sim/checkers/checker.h"
#include "tests/sim/checkers/copies.h"
#include "tests/sim/failure.h"

namespace slipstream::sim {

class SessionChecker final : public Checker {
 public:
  // Both must outlive the checker.
  SessionChecker(Copies* copies, FailureLog* failures) : copies_(copies), failures_(failures) {}

  void OnTold(size_t client, absl::string_view key, const base::Version& version) override;
  void OnTokenDropped(size_t client) override { told_.erase(client); }

 private:
  Copies* const copies_;
  FailureLog* const failures_;
  std::map<size_t, std::map<std::string, std::set<base::Version>>> told_;  // By client and key.
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_CHECKERS_SESSION_CHECKER_H_
