// Standing: whether a node should send its Redis clients away. A node that is not fit for them
// would refuse their reads or writes. The table of conditions decides; this file
// adds what only the port knows.
#ifndef SLIPSTREAM_NODE_REDIS_STANDING_H_
#define SLIPSTREAM_NODE_REDIS_STANDING_H_

#include <atomic>
#include <cstdint>
#include <functional>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "gossip/condition.h"
#include "node/service/service.h"

namespace slipstream::node::redis {

// Thread-safe.
struct Standing {
  // Returns LOADING if the node is to send its clients away. It is asked before each turn.
  absl::Status Check(const Service& service, absl::Time now);
  // Returns the conditions that decide on that.
  gossip::Fitness FitnessAt(const Service& service, absl::Time now) const;
  // Adds whether the node still looks for its peers, and whether another port could serve its
  // clients.
  void Complete(const Service& service, gossip::Fitness& fitness) const;

  // Then its group decides where the clients go, and the ports of other members do not count.
  bool is_in_group = false;
  // Tells why peers refuse the node's certificate. It is empty without TLS.
  std::function<absl::Status(absl::Time)> check_certificate = {};
  std::atomic<int64_t> passed_at_ms = 0;  // Unix time.
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_STANDING_H_
