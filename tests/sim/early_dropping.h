// EarlyDropping: lets a node drop expired values within a run, even if its grace is longer than the
// run. Its floor stays as it is.
#ifndef SLIPSTREAM_TESTS_SIM_EARLY_DROPPING_H_
#define SLIPSTREAM_TESTS_SIM_EARLY_DROPPING_H_

#include <algorithm>

#include "absl/time/time.h"
#include "node/clock/expiry_horizon.h"
#include "node/replica/replica.h"

namespace slipstream::sim {

// Not thread-safe; owned by a NodeHost, for one life.
class EarlyDropping {
 public:
  // To be called before the engine's steps, as the replica's own steps take it back.
  void Allow(node::Replica& replica, absl::Time wall, absl::Duration steady) {
    until_ = horizon_.Observe(wall, steady).value_or(until_);
    if (replica.options().expired_grace < absl::Minutes(1)) return;
    if (!replica.store().clock_trust().is_disputed())
      replica.engine().AllowDroppingExpired(std::min(until_, wall));
  }

 private:
  node::ExpiryHorizon horizon_{absl::Milliseconds(500)};
  absl::Time until_ = absl::UnixEpoch();
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_EARLY_DROPPING_H_
