#include "tests/model/forks/search.h"

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "tests/model/forks/event.h"
#include "tests/model/forks/run.h"
#include "tests/model/forks/scenario.h"
#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

namespace {

bool Shows(const Scenario& scenario, const std::vector<Event>& events, Violation violation) {
  if (Play(scenario, events).violation != violation) return false;
  return scenario.flaw == Flaw::kNone ||
         !Play({.copies = scenario.copies, .tags = scenario.tags}, events).violation.has_value();
}

std::vector<Event> Shorten(const Scenario& scenario, std::vector<Event> events,
                           Violation violation) {
  for (size_t count_before = 0; count_before != events.size();) {
    count_before = events.size();
    for (size_t index = events.size(); index-- > 0;) {
      std::vector<Event> fewer = events;
      fewer.erase(fewer.begin() + index);
      if (Shows(scenario, fewer, violation)) events = std::move(fewer);
    }
  }
  return events;
}

}  // namespace

Outcome Search(const SearchOptions& options) {
  Outcome outcome;
  for (uint64_t seed = 1; seed <= options.seed_count; ++seed) {
    const std::vector<Event> events = DrawEvents(seed);
    const Cluster cluster = Play(options.scenario, events);
    outcome.coverage.loss_count += cluster.coverage.loss_count;
    outcome.coverage.fork_count += cluster.coverage.fork_count;
    outcome.coverage.merge_count += cluster.coverage.merge_count;
    outcome.coverage.start_over_count += cluster.coverage.start_over_count;
    if (!cluster.violation.has_value()) continue;
    const Violation violation = options.wanted.value_or(*cluster.violation);
    if (!Shows(options.scenario, events, violation)) continue;
    outcome.violation = violation;
    for (const Event& event : Shorten(options.scenario, events, violation))
      outcome.trace += InWords(event) + "; ";
    break;
  }
  return outcome;
}

}  // namespace slipstream::model::forks
