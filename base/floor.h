// Floor: up to where deleted and expired keys are forgotten. The engine collects by it, and gossip
// agrees on it, so both need the same sum of two. See docs/internals/collection.md.
#ifndef SLIPSTREAM_BASE_FLOOR_H_
#define SLIPSTREAM_BASE_FLOOR_H_

#include <algorithm>
#include <cstdint>

#include "base/version.h"

namespace slipstream::base {

// What a floor covers only grows. The default covers nothing.
struct Floor {
  // Makes this cover all that `other` does. Each half rises to the greater of the two, but a
  // horizon that has become an earlier one does not come back.
  void Add(const Floor& other);
  // Makes the present pair the earlier one, and goes on with `next`, whose HLC is greater.
  void Restart(const Floor& next);

  // Whether a value that was written at `written`, and expires at `expires_at_ms`, is forgotten.
  bool Forgets(Hlc written, uint64_t expires_at_ms) const {
    return expires_at_ms != 0 && ((written <= hlc && expires_at_ms <= expiry_horizon_ms) ||
                                  (written <= earlier_hlc && expires_at_ms <= earlier_horizon_ms));
  }
  // No value that expires after this is forgotten.
  uint64_t greatest_horizon_ms() const { return std::max(expiry_horizon_ms, earlier_horizon_ms); }
  // Whether there is no earlier pair, or one with a lesser HLC and a greater horizon.
  bool is_valid() const;

  // Every copy of the store has every write up to this HLC, so none needs a tombstone to learn of a
  // delete, or to refuse what was deleted.
  Hlc hlc = 0;
  // Values that expire at this time, in Unix milliseconds, or before have expired for every copy.
  uint64_t expiry_horizon_ms = 0;
  // The pair from before a clock was set back. Its horizon binds only the writes up to its HLC.
  // Both are 0 unless that horizon is the greater one.
  Hlc earlier_hlc = 0;
  uint64_t earlier_horizon_ms = 0;

  friend bool operator==(const Floor&, const Floor&) = default;
};

}  // namespace slipstream::base

#endif  // SLIPSTREAM_BASE_FLOOR_H_
