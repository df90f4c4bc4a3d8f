// CallMetrics: how many calls of each method have ended, how they ended, and how long they took.
#ifndef SLIPSTREAM_NODE_CALLS_CALL_METRICS_H_
#define SLIPSTREAM_NODE_CALLS_CALL_METRICS_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/duration_histogram.h"
#include "node/calls/method.h"

namespace slipstream::node {

// The canonical codes, from OK on.
inline constexpr size_t kStatusCodeCount =
    static_cast<size_t>(absl::StatusCode::kUnauthenticated) + 1;

// Thread-safe, lock-free. Each processor counts in a place of its own, for up to kStripeCount of
// them, so that none waits for another one's cache.
class CallMetrics {
 public:
  struct Ended {
    absl::StatusCode code = absl::StatusCode::kOk;
    absl::Duration duration;
    uint64_t operation_count = 1;  // Of a batch, those in it.
  };
  // Counts a call that was let in and has ended.
  void Add(Method method, const Ended& ended);
  // Counts an end whose time tells nothing: of a call that was refused before it began, of a stream
  // in which each message was counted as a call.
  void AddUntimed(Method method, absl::StatusCode code);

  struct Totals {
    std::array<uint64_t, kStatusCodeCount> code_counts = {};
    base::DurationCounts durations;  // Within base::kLatencyBounds.
    uint64_t operation_count = 0;
  };
  Totals Read(Method method) const;

 private:
  struct Counts {
    std::array<std::atomic<uint64_t>, kStatusCodeCount> codes = {};
    std::atomic<uint64_t> operations = 0;
    base::DurationHistogram durations;
  };
  static constexpr size_t kCacheLineBytes = 64;
  struct alignas(kCacheLineBytes) Stripe {
    std::array<Counts, kMethods.size()> methods;
  };
  static constexpr size_t kStripeCount = 8;

  Counts& CountsHere(Method method);

  std::array<Stripe, kStripeCount> stripes_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_CALLS_CALL_METRICS_H_
