// What the metrics cost each call: two looks at the clock, and counting.
#include "absl/time/time.h"
#include "benchmark/benchmark.h"
#include "node/calls/call_metrics.h"
#include "node/calls/method.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

void BM_CountCall(benchmark::State& state) {
  static CallMetrics metrics;  // Of all threads.
  for (auto _ : state) {
    const absl::Duration began_at = SteadyNow();
    metrics.Add(Method::kGet, {.duration = SteadyNow() - began_at});
  }
}
BENCHMARK(BM_CountCall)->Threads(1)->Threads(2)->Threads(8);

}  // namespace
}  // namespace slipstream::node
