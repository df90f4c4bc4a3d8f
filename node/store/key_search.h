// KeySearch: the first keys of a range in byte order, where no index knows them.
//
// The entries of a store have no keys, and stand in another order. So the search reads the record
// of each, in steps, and keeps the least keys that it has seen.
#ifndef SLIPSTREAM_NODE_STORE_KEY_SEARCH_H_
#define SLIPSTREAM_NODE_STORE_KEY_SEARCH_H_

#include <cstddef>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "node/store/replica_store.h"
#include "storage/key_list.h"

namespace slipstream::node {

// Not thread-safe.
class KeySearch {
 public:
  // What a search keeps at most.
  static constexpr size_t kKeysMax = 10'000;
  static constexpr size_t kKeyBytesMax = 1 << 20;

  // Looks for the least keys of `range`, or with kFalling for the greatest. `store` must outlive
  // the search.
  KeySearch(ReplicaStore* store, storage::ListRange range, storage::KeyOrder order);

  // Looks at some more entries, `visited_max` at most; returns whether they were the last.
  // DATA_LOSS if a record is damaged: the next step passes it by. Others as ScanStore.
  absl::StatusOr<bool> Step(size_t visited_max, absl::Time now);

  // After the last step: the keys, in order.
  storage::KeyBatch found() const;
  // Whether the range has more keys behind these.
  bool has_more() const { return has_more_; }

  size_t memory_bytes() const;

 private:
  void Add(std::string key);

  ReplicaStore* const store_;
  const storage::KeyOrder order_;
  storage::ListRange range_;           // What is still wanted: it shrinks once too much was found.
  absl::optional<base::KeyId> after_;  // The last entry that was looked at.
  std::set<std::string> found_;
  size_t found_bytes_ = 0;
  bool has_more_ = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_KEY_SEARCH_H_
