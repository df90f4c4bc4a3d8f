#include "node/store/key_count.h"

#include <utility>

#include "absl/status/status.h"
#include "base/status_macros.h"
#include "node/store/replica_scan.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

// Of keys that are taken from the index at a time.
constexpr size_t kKeyBytesMax = 1 << 20;

}  // namespace

KeyCount::KeyCount(ReplicaStore* store, storage::ListRange range)
    : store_(store), range_(std::move(range)) {}

absl::StatusOr<bool> KeyCount::Step(size_t visited_max, absl::Time now) {
  if (range_.is_empty()) return true;
  if (store_->Read(now).clock().is_disputed()) {
    // The index does not say which keys expire.
    if (index_ != nullptr) return ReadClock::DisputedError();
    return StepWithoutIndex(visited_max, now);
  }
  if (index_ == nullptr) {
    index_ = store_->engine().ListKeys(range_, storage::KeyOrder::kRising);
    if (index_ == nullptr) return StepWithoutIndex(visited_max, now);
    // Whatever was counted without it: to begin anew is faster than to go on.
    count_ = 0;
  }
  const absl::StatusOr<storage::KeyBatch> keys = index_->Next(visited_max, kKeyBytesMax, now);
  if (keys.ok()) {
    count_ += keys->size();
    return index_->has_ended();
  }
  if (!absl::IsUnavailable(keys.status())) return keys.status();
  SLIP_RETURN_IF_ERROR(store_->engine().status());
  // The index cannot be read, and is built anew.
  index_.reset();
  after_.reset();
  count_ = 0;
  return false;
}

absl::StatusOr<bool> KeyCount::StepWithoutIndex(size_t visited_max, absl::Time now) {
  const absl::StatusOr<ScanPage> page = ScanStore(
      *store_,
      {.after = after_, .keys_only = true, .items_max = visited_max, .visited_max = visited_max},
      now);
  // A damaged record is in quarantine now: the next step passes it by.
  if (absl::IsDataLoss(page.status())) return false;
  if (!page.ok()) return page.status();
  for (const ScanItem& item : page->items) {
    if (range_.Contains(item.record.key)) ++count_;
  }
  after_ = page->last_key_id;
  return !after_.has_value();
}

}  // namespace slipstream::node
