#include "gossip/backpressure.h"

#include <algorithm>
#include <utility>

namespace slipstream::gossip {

bool Backpressure::Observe(Backlog backlog, int turn_count, absl::Time now) {
  if (backlog == Backlog::kNone) is_given_up_ = false;
  const bool is_slow = now < slow_until_;
  if (backlog == Backlog::kLong && is_slow) slow_until_ = now + kSlowFor;
  if (backlog == Backlog::kLong && now >= waits_until_) is_given_up_ = true;
  const bool waits = backlog == Backlog::kLong && !is_given_up_;
  const absl::Duration patience =
      is_slow ? kPatienceWithSlow : std::min(kPatienceMax, turn_count * kPatiencePerTurn);
  waits_until_ = waits ? std::min(waits_until_, now + patience) : absl::InfiniteFuture();
  return waits;
}

void Backpressure::OnPushed(absl::Time now) {
  if (std::exchange(is_given_up_, false)) slow_until_ = now + kSlowFor;
  waits_until_ = absl::InfiniteFuture();
}

// Pushes that fail shorten the backlog too, which must not earn the peer new patience.
void Backpressure::OnFailed() {
  is_given_up_ = true;
  slow_until_ = absl::InfinitePast();
}

}  // namespace slipstream::gossip
