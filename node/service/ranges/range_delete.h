// RangeDelete: deletes the keys of a range, a page at a time. It is not atomic: each key gets a
// delete of its own.
#ifndef SLIPSTREAM_NODE_SERVICE_RANGES_RANGE_DELETE_H_
#define SLIPSTREAM_NODE_SERVICE_RANGES_RANGE_DELETE_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "node/service/consistency.h"
#include "node/service/range_cursors.h"
#include "node/service/ranges/list_request.h"
#include "node/store/replica_list.h"
#include "storage/entry.h"
#include "storage/key_list.h"

namespace slipstream::node {

// The next two are for every protocol that deletes a range.

// Runs `done` when such a call may begin, with why keys of `range` may stay although it succeeds.
// Above ONE the node then has the keys that were acknowledged at QUORUM. Errors as WhenCaughtUp.
void WhenReadyToDelete(Consistency& consistency, storage::ListRange range, Done<Shortfall> done);
// DEADLINE_EXCEEDED (OUTCOME_UNKNOWN), unless `shortfall` is kNone.
absl::Status CheckAllDeleted(Shortfall shortfall);

// Not thread-safe.
class RangeDelete {
 public:
  // `consistency` must outlive this object. Errors as DeletedRangeOf,
  // Grants::CheckRange and Service::CheckWritable.
  static absl::StatusOr<RangeDelete> Open(Consistency* consistency, const RangeRequest& request);

  // Runs `then` when the first step may be taken. Errors as WhenReadyToDelete.
  void WhenReady(Then then);

  // Deletes the next keys, and looks at some `visited_max` entries at most. Waits for the disk.
  // At the end it fails as CheckAllDeleted, unless the client allows the node to be behind. Others
  // as Replica::CheckLevel and Write.
  absl::StatusOr<CallStep> Next(size_t visited_max);

  uint64_t deleted_count() const { return deleted_count_; }
  // Why the node may have lacked keys of the range.
  Shortfall shortfall() const { return shortfall_; }
  // What it keeps between two steps.
  size_t memory_bytes() const { return list_.has_value() ? list_->memory_bytes() : 0; }

 private:
  RangeDelete(Consistency* consistency, storage::ListRange range);

  // Returns the next keys to delete: those that a list gives, and then those in quarantine.
  absl::StatusOr<ListPage> NextKeys(const ListBounds& bounds);
  // Returns the next keys of the range in the order of their hashes.
  absl::StatusOr<ListPage> ScanOn(const ListBounds& bounds);

  Consistency& consistency_;
  const Service& service_;
  const storage::ListRange range_;
  absl::optional<ListCursor> list_;    // None where all keys are searched;
  absl::optional<base::KeyId> after_;  // then the last entry that was looked at.
  ScanCursor scan_;
  absl::optional<RangeDamage> damage_;  // Set once the list has ended.
  uint64_t deleted_count_ = 0;
  Shortfall shortfall_ = Shortfall::kNone;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_RANGES_RANGE_DELETE_H_
