// Standing: whether a node should send its Redis clients away, and tell load balancers so. A node
// that is not ready would give them old values, or refuse their writes.
//
// Redis clients need only one node. So a node yields to any member that does better, also while the
// voters cannot do without it. The last node standing serves what it can.
#ifndef SLIPSTREAM_NODE_REDIS_STANDING_H_
#define SLIPSTREAM_NODE_REDIS_STANDING_H_

#include <atomic>
#include <cstdint>
#include <functional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "node/redis/absence.h"
#include "node/service/service.h"

namespace slipstream::node::redis {

// Thread-safe.
struct Standing {
  // Returns LOADING if the node is stale, or is to yield. It is asked before each turn.
  absl::Status Check(const Service& service, absl::Time now);
  // Returns nothing if the node is to serve. To be called at least once a second.
  absl::string_view WhyToYield(const Service& service, absl::Time now);

  std::function<absl::Duration()> steady_now = absl::ZeroDuration;
  // Tells why peers refuse the node's certificate. It is empty without TLS.
  std::function<absl::Status(absl::Time)> check_certificate = {};

  Absence absence = {};
  std::atomic<bool> has_wrong_clock = false;
  std::atomic<int64_t> passed_at_ms = 0;  // Unix time.
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_STANDING_H_
