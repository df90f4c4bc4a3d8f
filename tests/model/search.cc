#include "tests/model/search.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <deque>
#include <unordered_set>

#include "tests/model/property.h"
#include "tests/model/protocol.h"
#include "tests/model/state.h"

namespace slipstream::model {
namespace {

// How a state was first reached. States are numbered in that order.
struct Origin {
  size_t parent = 0;
  Event event;
  int depth = 0;
};

std::vector<Event> TraceOfLast(const std::deque<Origin>& origins) {
  std::vector<Event> trace;
  for (size_t index = origins.size() - 1; index != 0; index = origins[index].parent) {
    trace.push_back(origins[index].event);
  }
  std::reverse(trace.begin(), trace.end());
  return trace;
}

}  // namespace

Outcome Search(const Scenario& scenario, int depth_max) {
  std::deque<State> open = {State{.world = {.budget = scenario.budget}}};
  std::unordered_set<uint64_t> seen = {open.front().Fingerprint()};
  std::deque<Origin> origins(1);
  Outcome outcome{.state_count = 1};
  for (size_t index = 0; !open.empty() && origins[index].depth < depth_max; ++index) {
    const State& state = open.front();
    for (const Event& event : PossibleEvents(state, scenario.flaw)) {
      const State next = After(state, event, scenario.flaw);
      // Many events change nothing, and this tells so faster than a fingerprint.
      if (std::memcmp(&next, &state, sizeof(State)) == 0) continue;
      if (!seen.insert(next.Fingerprint()).second) continue;
      ++outcome.state_count;
      outcome.depth = origins[index].depth + 1;
      origins.push_back({.parent = index, .event = event, .depth = outcome.depth});
      open.push_back(next);
      for (const Property property : scenario.properties) {
        outcome.violation = FindViolation(next, property, scenario.flaw);
        if (!outcome.violation.has_value()) continue;
        outcome.trace = TraceOfLast(origins);
        return outcome;
      }
    }
    open.pop_front();
  }
  outcome.is_complete = open.empty();
  return outcome;
}

std::string InWords(const Outcome& outcome) {
  std::string words = (outcome.is_complete ? "all " : "") + std::to_string(outcome.state_count) +
                      " states, to depth " + std::to_string(outcome.depth) + "\n";
  int number = 0;
  for (const Event& event : outcome.trace) {
    words += "  " + std::to_string(++number) + ". " + InWords(event) + "\n";
  }
  if (outcome.violation.has_value()) words += "  Violation: " + *outcome.violation + "\n";
  return words;
}

}  // namespace slipstream::model
