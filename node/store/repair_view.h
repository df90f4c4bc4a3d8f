// RepairView: the store as one step of a descent, or the answer to one, sees it. Each digest is
// either that of the present entries, or equal to no other node's.
//
// A message asks about subtrees in the order of their key_ids, and each look at entries that are on
// disk costs a read of every run. So what was read is kept until the message is done, and as long
// as that pays, more is read at a time than was asked for.
#ifndef SLIPSTREAM_NODE_STORE_REPAIR_VIEW_H_
#define SLIPSTREAM_NODE_STORE_REPAIR_VIEW_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/digest.h"
#include "base/key_id.h"
#include "merkle/reconcile.h"
#include "node/store/replica_store.h"
#include "storage/entry.h"

namespace slipstream::node {

// Not thread-safe; owned by whoever makes the message.
class RepairView final : public merkle::ReconcileView {
 public:
  // `store` must outlive the view.
  explicit RepairView(ReplicaStore* store) : store_(store) {}

  // Forgets what was read: entries may have changed since.
  void Refresh() { read_.reset(); }

  base::Digest DigestOf(const base::KeyPrefix& prefix) override;
  std::vector<merkle::EntrySummary> ListEntries(const base::KeyRange& range,
                                                size_t count_max) override;
  uint64_t work() const override { return store_->work(); }

 private:
  // Returns the entries in `range`, or more than `count_max` from its beginning.
  absl::Span<const storage::Entry> Read(const base::KeyRange& range, size_t count_max);
  // Returns what entries_ has of `range`; nullopt if that is not all that was asked for.
  absl::optional<absl::Span<const storage::Entry>> Recall(const base::KeyRange& range,
                                                          size_t count_max) const;

  ReplicaStore* const store_;
  absl::optional<base::KeyRange> read_;  // The range that `entries_` holds completely, if any.
  std::vector<storage::Entry> entries_;
  size_t ahead_count_ = 0;     // How many entries are read at a time, at least.
  bool was_recalled_ = false;  // Whether the last reading has answered more than one question.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_REPAIR_VIEW_H_
