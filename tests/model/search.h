// A breadth-first search of all states of a scenario.
#ifndef SLIPSTREAM_TESTS_MODEL_SEARCH_H_
#define SLIPSTREAM_TESTS_MODEL_SEARCH_H_

#include <cstddef>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "tests/model/event.h"
#include "tests/model/scenario.h"

namespace slipstream::model {

// Budgets are finite, so even this search ends.
inline constexpr int kAnyDepth = std::numeric_limits<int>::max();

struct Outcome {
  size_t state_count = 0;
  int depth = 0;             // Events on the way to the farthest state.
  bool is_complete = false;  // The scenario has no other states.
  std::optional<std::string> violation;
  std::vector<Event> trace;  // A shortest way to the violation.
};

// Checks each state that at most `depth_max` events lead to, until the first violation.
Outcome Search(const Scenario& scenario, int depth_max = kAnyDepth);

// Returns a line of figures, and one for each event of the trace.
std::string InWords(const Outcome& outcome);

}  // namespace slipstream::model

#endif  // SLIPSTREAM_TESTS_MODEL_SEARCH_H_
