// The cursors by which a client's call lists, counts or scans a range, and learns what the answer
// may lack.
//
// Each step takes a ReadView, and asks it for damage before and after the read: a key may enter
// quarantine during the step, or be healed behind the cursor. Unless `behind` is kAllowed, a step
// with a shortfall fails as RefusalOf. A step may wait for the disk, and may make no progress.
#ifndef SLIPSTREAM_NODE_SERVICE_RANGE_CURSORS_H_
#define SLIPSTREAM_NODE_SERVICE_RANGE_CURSORS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "node/read/read_view.h"
#include "node/service/service.h"
#include "node/store/key_count.h"
#include "node/store/replica_list.h"
#include "node/store/replica_scan.h"
#include "storage/key_list.h"

namespace slipstream::node {

// What the cursors share. The service must outlive a cursor. Not thread-safe.
class RangeCursor {
 public:
  // Why the answers so far may be incomplete.
  Shortfall shortfall() const { return shortfall_; }

 protected:
  RangeCursor(const Service* service, storage::ListRange range, Behind behind);

  const Service& service() const { return *service_; }
  ReadView TakeView() const { return service_->Read(behind_); }
  // Returns whether the step may read.
  absl::StatusOr<bool> BeginStep(const ReadView& view);
  // `listed` are keys that the step gives, and `rest` is what later steps will read in key order.
  absl::Status EndStep(const ReadView& view, absl::Span<const ListItem> listed = {},
                       const storage::ListRange* rest = nullptr);
  // Whether `status` of a step only says that this has put a key in quarantine, which the next step
  // may pass by.
  bool MayPassBy(const ReadView& view, const absl::Status& status) const;

 private:
  absl::Status CheckShortfall() const;

  const Service* service_;
  Behind behind_;
  bool has_begun_ = false;
  uint64_t arrival_count_ = 0;  // Of the quarantine, when the step began.
  storage::ListRange rest_;
  RangeDamage damage_;
  Shortfall shortfall_ = Shortfall::kNone;
};

class ListCursor : public RangeCursor {
 public:
  enum class Expired { kHidden, kShown };

  ListCursor(const Service* service, const ListOptions& options, Behind behind = Behind::kRefused);

  // As ReplicaList::Next. A missing key counts as a shortfall from the page on that passes it.
  absl::StatusOr<ListPage> Next(const ListBounds& bounds, Expired expired = Expired::kHidden);
  size_t memory_bytes() const { return list_->memory_bytes(); }

 private:
  ListOptions options_;  // With the place behind the last page.
  absl::optional<ReplicaList> list_;
};

class CountCursor : public RangeCursor {
 public:
  CountCursor(const Service* service, const storage::ListRange& range,
              Behind behind = Behind::kRefused);

  // As KeyCount::Step.
  absl::StatusOr<bool> Step(size_t visited_max);
  uint64_t count() const { return count_.count(); }
  storage::Lsn lsn() const { return count_.lsn(); }

 private:
  KeyCount count_;
};

class ScanCursor : public RangeCursor {
 public:
  // Of the keys that the scan finds, only those of `range` matter to the caller.
  ScanCursor(const Service* service, const storage::ListRange& range,
             Behind behind = Behind::kRefused);

  // As ScanStore. Returns no page if the step has made no progress.
  absl::StatusOr<absl::optional<ScanPage>> Next(const ScanOptions& options);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_RANGE_CURSORS_H_
