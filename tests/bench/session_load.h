// An open-loop load of sessions: requests fall due at a fixed rate, however the server fares, and
// each takes a free one of 64 connections. So a stall shows in every request that it delays.
#ifndef SLIPSTREAM_TESTS_BENCH_SESSION_LOAD_H_
#define SLIPSTREAM_TESTS_BENCH_SESSION_LOAD_H_

#include <atomic>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "tests/bench/latency_histogram.h"
#include "tests/bench/sessions.h"

namespace slipstream::bench {

struct SessionPace {
  int64_t requests_per_second = 0;
  absl::Duration duration = absl::InfiniteDuration();
  // Once true, no more requests fall due. May be null.
  const std::atomic<bool>* stop = nullptr;
};

struct SessionResult {
  // From when each request was due, also for those that failed.
  LatencyHistogram latencies;
  // The same for up to 50 PINGs a second on a connection of their own.
  LatencyHistogram pings;
  // How late the client saw that a request was due. It is high on a busy machine.
  LatencyHistogram lateness;
  // Wrong answers, lost connections, and requests without an answer 30 s after the end.
  int64_t error_count = 0;
  int64_t stale_count = 0;
  std::string first_error;
};

// Saves each session once, in pipelines of 16. Any error ends it.
absl::Status StoreSessions(const std::string& address, Sessions& sessions);

// Fails only if the server takes no connections.
absl::StatusOr<SessionResult> RunSessionLoad(const std::string& address, Sessions& sessions,
                                             const SessionPace& pace);

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_SESSION_LOAD_H_
