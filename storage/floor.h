// Floor: up to where a store may forget deleted and expired keys. See docs/internals/collection.md.
#ifndef SLIPSTREAM_STORAGE_FLOOR_H_
#define SLIPSTREAM_STORAGE_FLOOR_H_

#include <cstdint>

#include "base/floor.h"
#include "base/version.h"
#include "storage/entry.h"

namespace slipstream::storage {

using Floor = base::Floor;

// Whether some floor can make `entry` collectable.
inline bool IsMortal(const Entry& entry) { return entry.tombstone || entry.expires_at_ms != 0; }

inline bool IsBehindHorizon(uint64_t expires_at_ms, const Floor& floor) {
  return expires_at_ms != 0 && expires_at_ms <= floor.expiry_horizon_ms;
}

// Whether the key of `entry` counts as one that was never written.
inline bool IsCollectable(const Entry& entry, const Floor& floor) {
  return entry.tombstone ? entry.version.hlc <= floor.hlc
                         : floor.Forgets(entry.version.hlc, entry.expires_at_ms);
}

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_FLOOR_H_
