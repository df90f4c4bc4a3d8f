// The steps of the model: the rules of docs/internals/collection.md, "Wrong clocks", ways to break
// them, and what must hold.
#ifndef SLIPSTREAM_TESTS_MODEL_CLOCKS_RULES_H_
#define SLIPSTREAM_TESTS_MODEL_CLOCKS_RULES_H_

#include <vector>

#include "tests/model/clocks/state.h"

namespace slipstream::model::clocks {

enum class Flaw {
  kNone,
  kDisputedClockDrops,
  kDisputedClockReads,
  kLostValueIsNoDamage,
  kUnsetClockFindsDamage,
  kGivesUpUnasked,  // A voter that is cut off is taken to lack the value.
  kHorizonOfOneClock,
  kHorizonNeverFalls,
  kFloorWaitsForItsHorizon,
};

enum class Violation {
  kNone,
  kValueLost,
  kWrongAnswer,  // A node that reaches a majority of right clocks calls a live key absent.
  kNotHealed,    // All is well again, and a node neither has the value nor is to get it.
  kRemnantCalledDamage,
  kNotCollected,  // After one leap of all clocks, a key that has expired is not to be forgotten.
};

struct Step {
  const char* verb = "";
  int node = kNobody;  // Nobody: it happens to all.
  State next = {};
};

// Returns all that can happen in `state`.
std::vector<Step> StepsFrom(const State& state, Flaw flaw);

// Returns the first promise that `state` breaks.
Violation Judge(const State& state, Flaw flaw);

}  // namespace slipstream::model::clocks

#endif  // SLIPSTREAM_TESTS_MODEL_CLOCKS_RULES_H_
