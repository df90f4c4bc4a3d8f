// SessionStore: our daemons or Redis as the scenarios of sessions see them, so that the same code
// measures both.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_SESSION_STORE_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_SESSION_STORE_H_

#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"

namespace slipstream::bench {

// Not thread-safe.
class SessionStore {
 public:
  virtual ~SessionStore() = default;

  // Of the server that the clients call.
  virtual const std::string& redis_address() const = 0;
  // Waits until all servers have the same keys.
  virtual absl::Status AwaitEqual() const = 0;
  // Kills that server, and lets the next take its place.
  virtual absl::Status FailOver() = 0;
  // The sum of all living servers'.
  virtual absl::Duration ProcessorTime() const = 0;
};

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_SESSION_STORE_H_
