#include "node/threads/write_shares.h"

#include <algorithm>

namespace slipstream::node {

bool WriteShares::Charge(absl::string_view connection, uint64_t bytes, absl::Duration steady) {
  absl::MutexLock lock(&mutex_);
  if (const int64_t period = steady / kHalfLife; period > period_) {
    const int64_t halvings = std::min<int64_t>(period - period_, 63);
    period_ = period;
    heaviest_bytes_ >>= halvings;
    for (auto each = bytes_.begin(); each != bytes_.end();) {
      each->second >>= halvings;
      // Many connections write once, and never come back.
      each->second < kLightBytes / kLightDivisor ? bytes_.erase(each++) : void(++each);
    }
  }
  const uint64_t own_bytes = bytes_[connection] += bytes;
  heaviest_bytes_ = std::max(heaviest_bytes_, own_bytes);
  return own_bytes >= std::max(kLightBytes, heaviest_bytes_ / kLightDivisor);
}

}  // namespace slipstream::node
