// KeyState: what the key index needs to know of a key. See docs/internals/key_index.md.
#ifndef SLIPSTREAM_STORAGE_KEY_STATE_H_
#define SLIPSTREAM_STORAGE_KEY_STATE_H_

#include <cstdint>

#include "base/version.h"
#include "storage/entry.h"
#include "storage/floor.h"

namespace slipstream::storage {

// Each value from kLeastBound on is a *bound*, in Unix seconds: the key may expire, and neither its
// expiry nor the time in its version is later than that.
enum class KeyState : uint32_t {
  kGone = 0,       // Deleted, or its value was dropped after it had expired.
  kLive = 1,       // And never expires.
  kMayExpire = 2,  // Live, or expired: its entry tells. Only runs of version 1 say this.
  kLeastBound = 3,
  kGreatestBound = UINT32_MAX,  // Stands for all later times, too. It never lapses.
};

inline bool MayExpire(KeyState state) { return state >= KeyState::kMayExpire; }
inline bool IsBound(KeyState state) { return state >= KeyState::kLeastBound; }

// Returns the bound of a record. It is rounded up by an eighth of the record's lifetime at most, or
// to a second, so that most writes which prolong a key leave it as it is.
KeyState BoundOf(base::Hlc hlc, uint64_t expires_at_ms);

// Whether `state` is a bound that `floor` has passed. Every entry of that state is collectable.
bool HasLapsed(KeyState state, const Floor& floor);

inline KeyState StateOf(const Entry& entry) {
  if (entry.tombstone || entry.value_dropped) return KeyState::kGone;
  if (entry.expires_at_ms == 0) return KeyState::kLive;
  return BoundOf(entry.version.hlc, entry.expires_at_ms);
}

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_KEY_STATE_H_
