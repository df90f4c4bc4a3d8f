#include "node/store/bulk_source.h"

#include <iterator>
#include <utility>

#include "base/status_macros.h"

namespace slipstream::node {

absl::StatusOr<BulkSource::Page> BulkSource::Next(storage::Engine& engine, uint64_t copy_id,
                                                  const storage::RecordScan::PageLimits& limits) {
  absl::MutexLock lock(&mutex_);
  if (!copies_.contains(copy_id)) {
    if (copies_.size() == kCopiesMax)
      std::erase_if(copies_, [](const auto& each) { return each.second.scan == nullptr; });
    if (copies_.size() == kCopiesMax) return Page();
    SLIP_ASSIGN_OR_RETURN(copies_[copy_id].scan, engine.ScanRecords());
  }
  Copy& copy = copies_.at(copy_id);
  if (copy.scan == nullptr) return Page();
  copy.idle_since.reset();
  absl::StatusOr<std::vector<storage::Record>> records = copy.scan->Next(limits);
  if (!records.ok() || copy.scan->has_ended()) copy.scan.reset();
  CountMemory();
  SLIP_RETURN_IF_ERROR(records.status());
  return Page{.records = *std::move(records), .has_more = copy.scan != nullptr};
}

void BulkSource::Step(absl::Duration steady) {
  if (!mutex_.TryLock()) return;
  for (auto each = copies_.begin(); each != copies_.end();) {
    absl::optional<absl::Duration>& since = each->second.idle_since;
    since = since.value_or(steady);
    each = steady >= *since + kIdleMax ? copies_.erase(each) : std::next(each);
  }
  CountMemory();
  mutex_.Unlock();
}

void BulkSource::CountMemory() {
  uint64_t bytes = 0;
  for (const auto& [id, copy] : copies_)
    bytes += copy.scan == nullptr ? 0 : copy.scan->memory_bytes();
  memory_bytes_ = bytes;
}

}  // namespace slipstream::node
