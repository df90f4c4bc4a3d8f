#include "node/peer/link_speed.h"

#include <algorithm>

namespace slipstream::node {

absl::Duration LinkSpeed::BulkTimeout(absl::Duration usual, absl::Duration now) const {
  return IsSlow(now) ? std::max(usual, bulk_timeout_) : usual;
}

absl::Duration LinkSpeed::ExchangeTimeout(absl::Duration usual, absl::Duration now) const {
  return IsSlow(now) && was_filled_ ? std::max(usual, kPatience) : usual;
}

void LinkSpeed::NoteTimeout(absl::Duration timeout, absl::Duration now) {
  NoteLate(4 * timeout, now);
  // A peer that was frozen or cut off is to be found out as quickly the next time.
  if (answered_at_ > now - timeout / 2) was_filled_ = true;
}

void LinkSpeed::NoteLate(absl::Duration needed, absl::Duration now) {
  if (!IsSlow(now)) was_filled_ = false;
  bulk_timeout_ = std::min(BulkTimeout(needed, now), kTimeoutMax);
  slow_until_ = now + kMemory;
}

}  // namespace slipstream::node
