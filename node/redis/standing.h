// Standing: whether a node should send its Redis clients away. A load balancer moves only new
// connections, and a node that is not ready would give the others old values, or refuse their
// writes.
#ifndef SLIPSTREAM_NODE_REDIS_STANDING_H_
#define SLIPSTREAM_NODE_REDIS_STANDING_H_

#include <functional>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "node/service/service.h"

namespace slipstream::node::redis {

// Not thread-safe; owned by the port's thread.
struct Standing {
  // Returns LOADING if the node is stale, or if it is not ready and a member with a Redis port is.
  // The last node standing serves what it can.
  absl::Status Check(const Service& service, absl::Time now);

  // Tells why peers refuse the node's certificate. It is empty without TLS.
  std::function<absl::Status(absl::Time)> check_certificate = {};
  absl::Time passed_at = absl::InfinitePast();
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_STANDING_H_
