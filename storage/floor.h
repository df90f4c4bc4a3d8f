// Floor: up to where a store may forget deleted and expired keys. See docs/internals/collection.md.
#ifndef SLIPSTREAM_STORAGE_FLOOR_H_
#define SLIPSTREAM_STORAGE_FLOOR_H_

#include <cstdint>

#include "base/version.h"
#include "storage/entry.h"

namespace slipstream::storage {

// The default covers nothing.
struct Floor {
  // Every copy of the store has every write up to this HLC, so none needs a tombstone to learn of a
  // delete, or to refuse what was deleted.
  base::Hlc hlc = 0;
  // Values that expire at this time, in Unix milliseconds, or before have expired for every copy.
  uint64_t expiry_horizon_ms = 0;
  friend bool operator==(const Floor&, const Floor&) = default;
};

// Whether some floor can make `entry` collectable.
inline bool IsMortal(const Entry& entry) { return entry.tombstone || entry.expires_at_ms != 0; }

inline bool IsBehindHorizon(uint64_t expires_at_ms, const Floor& floor) {
  return expires_at_ms != 0 && expires_at_ms <= floor.expiry_horizon_ms;
}

// Whether the key of `entry` counts as one that was never written.
inline bool IsCollectable(const Entry& entry, const Floor& floor) {
  return (entry.tombstone || IsBehindHorizon(entry.expires_at_ms, floor)) &&
         entry.version.hlc <= floor.hlc;
}

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_FLOOR_H_
