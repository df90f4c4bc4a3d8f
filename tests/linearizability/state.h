// State: what one key holds, and what calls do to it when they come one after the other. This is
// the specification that histories are held against.
#ifndef SLIPSTREAM_TESTS_LINEARIZABILITY_STATE_H_
#define SLIPSTREAM_TESTS_LINEARIZABILITY_STATE_H_

#include "absl/types/optional.h"
#include "tests/linearizability/call.h"

namespace slipstream::linearizability {

// At first the key is absent.
struct State {
  friend bool operator==(const State&, const State&) = default;
  friend bool operator<(const State& left, const State& right) {
    return left.value != right.value ? left.value < right.value : left.has_ttl < right.has_ttl;
  }

  Value value;
  // Clocks may be wrong, so such a value may expire at any moment. It then stays absent.
  bool has_ttl = false;
};

// Returns the state after `request` has succeeded in `state`; nothing if it cannot.
absl::optional<State> Apply(const Request& request, const State& state);

// Returns the state after `call`, which is kOk or kFailed, has taken place in `state`; nothing if
// its client would have been told something else there.
absl::optional<State> Explain(const Call& call, const State& state);

}  // namespace slipstream::linearizability

#endif  // SLIPSTREAM_TESTS_LINEARIZABILITY_STATE_H_
