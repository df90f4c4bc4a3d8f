#include "gossip/agreement.h"

namespace slipstream::gossip {

absl::optional<absl::Duration> Agreement::OnCompared(bool equal, absl::Time now) {
  if (equal) return EndDifference(now, now);
  if (!differs_since_.has_value()) differs_since_ = now;
  return absl::nullopt;
}

absl::optional<absl::Duration> Agreement::OnRepaired(absl::Time begin, absl::Time now) {
  return EndDifference(begin, now);
}

absl::optional<absl::Duration> Agreement::EndDifference(absl::Time agreed_at, absl::Time now) {
  if (!last_agreed_at_.has_value() || agreed_at > *last_agreed_at_) last_agreed_at_ = agreed_at;
  // One that was first seen later is another.
  if (!differs_since_.has_value() || *differs_since_ > agreed_at) return absl::nullopt;
  const absl::Duration lasted = now - *differs_since_;
  differs_since_.reset();
  return lasted;
}

}  // namespace slipstream::gossip
