// A breadth-first search of all states of the model.
#ifndef SLIPSTREAM_TESTS_MODEL_CLOCKS_SEARCH_H_
#define SLIPSTREAM_TESTS_MODEL_CLOCKS_SEARCH_H_

#include <string>

#include "tests/model/clocks/rules.h"

namespace slipstream::model::clocks {

struct Outcome {
  Violation violation = Violation::kNone;
  std::string trace = {};  // The trace is a shortest way to the violation.
};

Outcome Search(Flaw flaw);

}  // namespace slipstream::model::clocks

#endif  // SLIPSTREAM_TESTS_MODEL_CLOCKS_SEARCH_H_
