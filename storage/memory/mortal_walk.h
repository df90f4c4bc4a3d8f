// MortalWalk: how collection finds tombstones and expired entries, in memory and in the runs.
#ifndef SLIPSTREAM_STORAGE_MEMORY_MORTAL_WALK_H_
#define SLIPSTREAM_STORAGE_MEMORY_MORTAL_WALK_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "storage/entry.h"
#include "storage/location.h"

namespace slipstream::storage {

inline constexpr uint64_t kNeverDue = UINT64_MAX;

// How far one look of a walk has come.
struct MortalLook {
  void PassOver(uint64_t due_ms) { passed_due_ms = std::min(passed_due_ms, due_ms); }

  absl::optional<base::KeyId> next;  // Where the next one begins; nullopt after the last.
  size_t cost = 0;                   // As many entries could have been visited in its time.
  uint64_t passed_due_ms = kNeverDue;
};

// Looks at a short range of key_ids that begins at `first`. Of that range it visits, in no order,
// each entry that is hidden at `until_ms`, as by IsHidden, and that no sweep has collected. The one
// that expires next is visited too, or expires no sooner than `passed_due_ms`. It may visit others.
// `visit` runs under the lock of the entry's shard.
using MortalWalk = absl::FunctionRef<absl::StatusOr<MortalLook>(
    const base::KeyId& first, uint64_t until_ms,
    absl::FunctionRef<void(const LocatedEntry&)> visit)>;

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_MEMORY_MORTAL_WALK_H_
