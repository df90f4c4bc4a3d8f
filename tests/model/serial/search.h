// A breadth-first search of all states of a scenario.
#ifndef SLIPSTREAM_TESTS_MODEL_SERIAL_SEARCH_H_
#define SLIPSTREAM_TESTS_MODEL_SERIAL_SEARCH_H_

#include <string>

#include "tests/model/serial/rules.h"
#include "tests/model/serial/state.h"

namespace slipstream::model::serial {

struct Outcome {
  Violation violation = Violation::kNone;
  std::string trace = {};  // The steps of a shortest way to it.
};

Outcome Search(const Scenario& scenario);

}  // namespace slipstream::model::serial

#endif  // SLIPSTREAM_TESTS_MODEL_SERIAL_SEARCH_H_
