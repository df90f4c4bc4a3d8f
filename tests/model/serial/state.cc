#include "tests/model/serial/state.h"

#include <algorithm>
#include <cstring>

namespace slipstream::model::serial {

State Canonical(State state) {
  for (int term = 0; term < state.term; ++term) {
    Term& past = state.terms[term];
    if (term < state.sure_term) past = {.record_count = past.record_count};
    if (std::count(state.leads_in.begin(), state.leads_in.end(), term) == 0) past.record_count = 0;
  }
  if (state.held[kOutsider] == *std::min_element(state.held.begin(), state.held.end())) {
    state.held[kOutsider] = {};
  }

  State least = state;
  std::array<uint8_t, kVoterCount> names = {0, 1, 2};
  while (std::next_permutation(names.begin(), names.end())) {
    State renamed = state;
    for (int voter = 0; voter < kVoterCount; ++voter) {
      renamed.held[names[voter]] = state.held[voter];
      renamed.leads_in[names[voter]] = state.leads_in[voter];
    }
    for (int term = std::max<int>(state.sure_term, 1); term <= state.term; ++term) {
      renamed.terms[term].leader = names[state.terms[term].leader];
    }
    if (std::memcmp(&renamed, &least, sizeof(State)) < 0) least = renamed;
  }
  return least;
}

}  // namespace slipstream::model::serial
