// A search for a violation: first through all scripts, then through random runs.
#ifndef SLIPSTREAM_TESTS_MODEL_MEMBERS_SEARCH_H_
#define SLIPSTREAM_TESTS_MODEL_MEMBERS_SEARCH_H_

#include <cstdint>
#include <optional>
#include <string>

#include "tests/model/members/flaw.h"

namespace slipstream::model::members {

struct SearchOptions {
  Flaw flaw = Flaw::kNone;
  std::optional<Violation> wanted;  // If set, runs that end in another violation are passed over.
  uint64_t first_seed = 1;
  uint64_t seed_count = 0;
};

struct Finding {
  Violation violation;
  std::string run;  // "script NAME" or "seed NUMBER".
  std::string trace;
};

// What the random runs of a search have come by, so that one can tell an idle search.
struct Coverage {
  uint64_t epoch_count = 0;  // After the founding.
  uint64_t acknowledged_count = 0;
  uint64_t collected_count = 0;
  uint64_t excused_run_count = 0;  // They lost too much, and only had to come to rest.
};

struct Outcome {
  std::optional<Finding> finding;  // The first.
  Coverage coverage;
};

Outcome Search(const SearchOptions& options);

}  // namespace slipstream::model::members

#endif  // SLIPSTREAM_TESTS_MODEL_MEMBERS_SEARCH_H_
