// Search: one pass over a history, which follows all orders that its calls may have had.
//
// It goes from the end of one call to the next, and lets calls take effect as late as it can (Lowe,
// "Testing for linearizability", 2017). A call of unknown outcome never ends, so each would double
// the number of orders for good. Three things prevent that:
//
// * Such a call takes effect only just before a call that needs it. It can always do so later.
// * Those that do the same are only counted. So are all writes of values that nobody has seen.
// * Of two orders that have come to the same point, the one that has spent only a part of the
//   other's calls of unknown outcome stands for both.
//
// The problem is NP-complete all the same. So a pass keeps a limited number of orders for each
// point, and errs to one side if there are more. checker.h makes a verdict of that.
// Unknown increments of many different amounts stay costly, as each sum of them is a state.
#ifndef SLIPSTREAM_TESTS_LINEARIZABILITY_SEARCH_H_
#define SLIPSTREAM_TESTS_LINEARIZABILITY_SEARCH_H_

#include <cstddef>
#include <set>

#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "tests/linearizability/call.h"

namespace slipstream::linearizability {

// What becomes of orders beyond the limit.
enum class Surplus {
  kDropped,  // The pass may miss an order. If it finds one, there is one.
  kMerged,   // Two become one that has spent only what both have. If it finds none, there is none.
};

struct SearchOptions {
  size_t orders_max = 1;  // For each point.
  Surplus surplus = Surplus::kDropped;
};

// Where the last order has ended.
struct DeadEnd {
  size_t call_index = 0;   // No order was left when this call ended.
  std::set<Value> values;  // What the key held in the orders that were left before.
};

// Returns nothing if an order explains all of `history`.
absl::optional<DeadEnd> Search(absl::Span<const Call> history, const SearchOptions& options);

}  // namespace slipstream::linearizability

#endif  // SLIPSTREAM_TESTS_LINEARIZABILITY_SEARCH_H_
