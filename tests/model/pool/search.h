// A breadth-first search of all states of a scenario.
#ifndef SLIPSTREAM_TESTS_MODEL_POOL_SEARCH_H_
#define SLIPSTREAM_TESTS_MODEL_POOL_SEARCH_H_

#include <string>

#include "tests/model/pool/rules.h"
#include "tests/model/pool/state.h"

namespace slipstream::model::pool {

struct Outcome {
  Violation violation = Violation::kNone;
  std::string trace = {};  // The trace is a shortest way to the violation.
  bool can_heal = false;   // In some state all nodes have the key, and none is stale or flagged.
};

Outcome Search(const Scenario& scenario);

}  // namespace slipstream::model::pool

#endif  // SLIPSTREAM_TESTS_MODEL_POOL_SEARCH_H_
