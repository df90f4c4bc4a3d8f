#include "node/calls/call_metrics.h"

#include <sched.h>

#include <algorithm>

namespace slipstream::node {
namespace {

// Codes beyond the canonical ones, which nobody should return, count as UNKNOWN.
size_t IndexOf(absl::StatusCode code) {
  const auto index = static_cast<size_t>(code);
  return index < kStatusCodeCount ? index : static_cast<size_t>(absl::StatusCode::kUnknown);
}

}  // namespace

void CallMetrics::Add(Method method, const Ended& ended) {
  Counts& counts = CountsHere(method);
  counts.codes[IndexOf(ended.code)].fetch_add(1, std::memory_order_relaxed);
  counts.operations.fetch_add(ended.operation_count, std::memory_order_relaxed);
  counts.durations.Add(ended.duration);
}

void CallMetrics::AddUntimed(Method method, absl::StatusCode code) {
  CountsHere(method).codes[IndexOf(code)].fetch_add(1, std::memory_order_relaxed);
}

CallMetrics::Totals CallMetrics::Read(Method method) const {
  Totals totals;
  for (const Stripe& stripe : stripes_) {
    const Counts& counts = stripe.methods[static_cast<size_t>(method)];
    for (size_t i = 0; i < kStatusCodeCount; ++i) {
      totals.code_counts[i] += counts.codes[i].load(std::memory_order_relaxed);
    }
    totals.operation_count += counts.operations.load(std::memory_order_relaxed);
    totals.durations.Add(counts.durations.Read());
  }
  return totals;
}

CallMetrics::Counts& CallMetrics::CountsHere(Method method) {
  const int cpu = sched_getcpu();  // Negative where the system cannot tell.
  return stripes_[static_cast<size_t>(std::max(cpu, 0)) % kStripeCount]
      .methods[static_cast<size_t>(method)];
}

}  // namespace slipstream::node
