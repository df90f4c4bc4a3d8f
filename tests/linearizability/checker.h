// The linearizability checker. Start reading tests/linearizability here.
//
// The history of a key is linearizable if its calls can be put in one order in which each gets the
// answer that it got (state.h), and none comes before a call that had ended when it began. Keys are
// independent of each other, so each is checked alone. The checker sees what clients see, and knows
// nothing of Slipstream. The simulator links it; tests of real processes run check_history.
#ifndef SLIPSTREAM_TESTS_LINEARIZABILITY_CHECKER_H_
#define SLIPSTREAM_TESTS_LINEARIZABILITY_CHECKER_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "tests/linearizability/call.h"

namespace slipstream::linearizability {

// A counter-example shows no more calls than this.
inline constexpr size_t kShownCallsMax = 12;

// Returns OK if `history`, whose calls may stand in any order, is linearizable. If it is not,
// FAILED_PRECONDITION with a counter-example. RESOURCE_EXHAUSTED if it cannot tell by following
// `orders_max` orders at each point (search.h).
absl::Status Check(absl::Span<const Call> history, size_t orders_max = 256);

}  // namespace slipstream::linearizability

#endif  // SLIPSTREAM_TESTS_LINEARIZABILITY_CHECKER_H_
