// MortalWalk: how collection finds tombstones and expired entries without a look at lasting ones.
#ifndef SLIPSTREAM_STORAGE_MEMORY_MORTAL_WALK_H_
#define SLIPSTREAM_STORAGE_MEMORY_MORTAL_WALK_H_

#include <cstddef>
#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "storage/entry.h"
#include "storage/location.h"

namespace slipstream::storage {

// How far one look of a walk has come.
struct MortalLook {
  absl::optional<base::KeyId> next;  // Where the next one begins; nullopt after the last.
  size_t cost = 0;                   // As many entries could have been visited in its time.
};

// Looks at a short range of key_ids that begins at `first`. Of that range it visits, in no order,
// each entry that is hidden at `until_ms`, as by IsHidden, and the one that expires next.
// It may visit others too. `visit` runs under the lock of the entry's shard.
using MortalWalk = absl::FunctionRef<absl::StatusOr<MortalLook>(
    const base::KeyId& first, uint64_t until_ms,
    absl::FunctionRef<void(const LocatedEntry&)> visit)>;

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_MEMORY_MORTAL_WALK_H_
