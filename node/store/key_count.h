// KeyCount: how many live keys a range has, counted in steps: in the engine's index of keys or,
// where there is no whole one, in one pass over all records.
#ifndef SLIPSTREAM_NODE_STORE_KEY_COUNT_H_
#define SLIPSTREAM_NODE_STORE_KEY_COUNT_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "node/store/replica_store.h"
#include "storage/entry.h"
#include "storage/key_list.h"

namespace slipstream::node {

// Counts as ReplicaList lists. Not thread-safe.
class KeyCount {
 public:
  // `store` must outlive the count.
  KeyCount(ReplicaStore* store, storage::ListRange range);

  // Looks at some more keys, `visited_max` at most; returns whether they were the last. Errors as
  // Engine::VisitEntries.
  absl::StatusOr<bool> Step(size_t visited_max, absl::Time now);

  // What was counted so far.
  uint64_t count() const { return count_; }
  // As ReadResult::lsn, of the count.
  storage::Lsn lsn() const { return store_->ExposedLsn(); }

 private:
  absl::StatusOr<bool> StepWithoutIndex(size_t visited_max, absl::Time now);

  ReplicaStore* const store_;
  const storage::ListRange range_;
  std::unique_ptr<storage::KeyList> index_;
  absl::optional<base::KeyId> after_;  // Without an index: the last entry that was looked at.
  uint64_t count_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_KEY_COUNT_H_
