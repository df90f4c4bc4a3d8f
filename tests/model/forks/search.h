// A search for a violation through random runs.
#ifndef SLIPSTREAM_TESTS_MODEL_FORKS_SEARCH_H_
#define SLIPSTREAM_TESTS_MODEL_FORKS_SEARCH_H_

#include <cstdint>
#include <optional>
#include <string>

#include "tests/model/forks/scenario.h"
#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

struct SearchOptions {
  Scenario scenario;
  std::optional<Violation> wanted = {};  // If this is set, other violations are passed over.
  uint64_t seed_count = 0;
};

struct Outcome {
  std::optional<Violation> violation;
  std::string trace;  // The trace is a script of only those events which the violation needs.
  Coverage coverage;
};

// Stops at the first violation. With a flaw, only a run counts that holds without the flaw.
Outcome Search(const SearchOptions& options);

}  // namespace slipstream::model::forks

#endif  // SLIPSTREAM_TESTS_MODEL_FORKS_SEARCH_H_
