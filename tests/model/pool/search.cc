#include "tests/model/pool/search.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <unordered_set>

#include "tests/model/pool/rules.h"
#include "tests/model/pool/state.h"

namespace slipstream::model::pool {

namespace {

struct Visit {
  Step step;
  size_t before = 0;  // The step was taken from the visit with this index.
};

using Order = std::array<int, kNodeCount>;

// Packs all of `state` into one number, with its nodes in `order`.
uint64_t Pack(const State& state, const Order& order) {
  uint64_t bits = 0;
  const auto append = [&bits](int width, auto value) {
    bits = bits << width | static_cast<uint64_t>(value);
  };
  append(1, state.has_left_voters);
  append(2, state.violation);
  for (const int index : order) {
    const Node& node = state.nodes[index];
    append(2, node.copy);
    append(1, node.is_stale);
    append(1, node.is_pooled);
    append(1, node.pass.has_begun);
    for (const int peer : order) append(1, node.pass.unread >> peer & 1);
  }
  return bits;
}

// Returns one number for all states that differ only in the voters' names.
uint64_t KeyOf(const State& state) {
  Order order = {0, 1, 2, kNonVoter};
  uint64_t key = Pack(state, order);
  while (std::next_permutation(order.begin(), order.begin() + kVoterCount)) {
    key = std::min(key, Pack(state, order));
  }
  return key;
}

std::string InWords(const Step& step) {
  std::string words = std::string(1, 'A' + step.node) + " " + step.verb;
  for (int peer = 0; peer < kNodeCount; ++peer) {
    if ((step.peers & Only(peer)) != 0) words += " " + std::string(1, 'A' + peer);
  }
  return words + "\n";
}

bool IsHealed(const Node& node) {
  return node.copy == Copy::kSynced && !node.is_stale && !node.is_pooled;
}

}  // namespace

Outcome Search(const Scenario& scenario) {
  std::deque<Visit> visits = {{.step = {.next = FirstState(scenario)}}};
  std::unordered_set<uint64_t> seen = {KeyOf(visits[0].step.next)};
  Outcome outcome;
  for (size_t index = 0; index < visits.size(); ++index) {
    const State& state = visits[index].step.next;
    if (std::all_of(state.nodes.begin(), state.nodes.end(), IsHealed)) outcome.can_heal = true;
    if (state.violation != Violation::kNone) {
      outcome.violation = state.violation;
      for (size_t at = index; at != 0; at = visits[at].before)
        outcome.trace.insert(0, InWords(visits[at].step));
      break;
    }
    for (const Step& step : StepsFrom(state, scenario)) {
      if (seen.insert(KeyOf(step.next)).second) visits.push_back({.step = step, .before = index});
    }
  }
  return outcome;
}

}  // namespace slipstream::model::pool
