#include "tests/model/clocks/search.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

#include "absl/container/flat_hash_set.h"
#include "tests/model/clocks/rules.h"
#include "tests/model/clocks/state.h"

namespace slipstream::model::clocks {
namespace {

// Packs all of `state` into one number, with four bits for each field.
uint64_t KeyOf(const State& state) {
  static_assert(2 * kLastTick < 16 && kLastHlc < 16);
  uint64_t key = 4 * static_cast<uint64_t>(state.cut_off) + state.is_excused;
  for (const uint64_t field :
       {state.now, state.last_hlc, state.written, state.expiry, state.floor.hlc,
        state.floor.expiry_horizon_ms, state.floor.earlier_hlc, state.floor.earlier_horizon_ms}) {
    key = 16 * key + field;
  }
  for (const Node& node : state.nodes)
    key = 16 * key + 4 * static_cast<uint64_t>(node.clock) + static_cast<uint64_t>(node.copy);
  return key;
}

}  // namespace

Outcome Search(Flaw flaw) {
  std::deque<Step> steps = {{}};
  std::deque<size_t> taken_from = {0};
  absl::flat_hash_set<uint64_t> seen = {KeyOf({})};
  for (size_t index = 0; index < steps.size(); ++index) {
    Outcome outcome{.violation = Judge(steps[index].next, flaw)};
    if (outcome.violation != Violation::kNone) {
      for (size_t at = index; at != 0; at = taken_from[at]) {
        const int node = steps[at].node;
        const std::string who = node == kNobody ? "" : std::string(1, 'A' + node) + " ";
        outcome.trace.insert(0, who + steps[at].verb + "\n");
      }
      return outcome;
    }
    for (const Step& step : StepsFrom(steps[index].next, flaw)) {
      if (!seen.insert(KeyOf(step.next)).second) continue;
      steps.push_back(step);
      taken_from.push_back(index);
    }
  }
  return {};
}

}  // namespace slipstream::model::clocks
