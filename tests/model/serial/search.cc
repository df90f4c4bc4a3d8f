#include "tests/model/serial/search.h"

#include <cstddef>
#include <deque>
#include <type_traits>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace slipstream::model::serial {

namespace {

struct Visit {
  Step step;
  size_t before = 0;  // The index of the visit from which the step was taken.
};

absl::string_view BytesOf(const State& state) {
  static_assert(std::has_unique_object_representations_v<State>);
  return {reinterpret_cast<const char*>(&state), sizeof(State)};
}

}  // namespace

Outcome Search(const Scenario& scenario) {
  std::deque<Visit> visits(1);
  absl::flat_hash_set<absl::string_view> seen;
  for (size_t index = 0; index < visits.size(); ++index) {
    const State& state = visits[index].step.next;
    if (state.violation != Violation::kNone) {
      Outcome outcome{.violation = state.violation};
      for (size_t at = index; at != 0; at = visits[at].before) {
        outcome.trace = absl::StrCat(visits[at].step.name, "; ", outcome.trace);
      }
      return outcome;
    }
    for (const Step& step : StepsFrom(state, scenario)) {
      visits.push_back({.step = {step.name, Canonical(step.next)}, .before = index});
      if (!seen.insert(BytesOf(visits.back().step.next)).second) visits.pop_back();
    }
  }
  return {};
}

}  // namespace slipstream::model::serial
