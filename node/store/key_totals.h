// KeyTotals: how many keys a node has in all, as `status`, the metrics and the page show it.
#ifndef SLIPSTREAM_NODE_STORE_KEY_TOTALS_H_
#define SLIPSTREAM_NODE_STORE_KEY_TOTALS_H_

#include <algorithm>
#include <cstdint>

#include "node/store/replica_store.h"
#include "storage/engine_stats.h"

namespace slipstream::node {

struct KeyTotals {
  uint64_t found_count() const { return live_count - expired_count; }  // What gets find.

  uint64_t live_count = 0;     // Entries that are neither tombstones nor damaged.
  uint64_t cold_count = 0;     // Of those, on disk alone.
  uint64_t expired_count = 0;  // Likewise of those.
};

// `stats` are of the engine of `store`. Thread-safe.
inline KeyTotals TotalsOf(ReplicaStore& store, const storage::EngineStats& stats) {
  // The tree counts those on disk too, as of when it was last settled.
  const uint64_t live_count = stats.complete
                                  ? stats.live_key_count
                                  : std::max(store.tree().leaf_count(), stats.live_key_count);
  return {.live_count = live_count,
          .cold_count = live_count - stats.live_key_count,
          .expired_count = std::min(live_count, store.engine().expired_count())};
}

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_KEY_TOTALS_H_
