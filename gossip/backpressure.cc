#include "gossip/backpressure.h"

#include <algorithm>

namespace slipstream::gossip {

bool Backpressure::Observe(Backlog backlog, int turn_count, absl::Time now) {
  if (backlog == Backlog::kNone) is_given_up_ = false;
  if (backlog == Backlog::kLong && now >= waits_until_) is_given_up_ = true;
  const bool waits = backlog == Backlog::kLong && !is_given_up_;
  const absl::Duration patience = std::min(kPatienceMax, turn_count * kPatiencePerTurn);
  waits_until_ = waits ? std::min(waits_until_, now + patience) : absl::InfiniteFuture();
  return waits;
}

}  // namespace slipstream::gossip
