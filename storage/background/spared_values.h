// SparedValues: the expired values that compaction keeps, as Engine::SpareExpired has asked.
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_SPARED_VALUES_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_SPARED_VALUES_H_

#include <atomic>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "base/version.h"
#include "storage/key_list.h"

namespace slipstream::storage {

// Thread-safe.
class SparedValues {
 public:
  static constexpr base::Hlc kNone = ~base::Hlc{0};

  void Set(const ListRange& range, base::Hlc after) ABSL_LOCKS_EXCLUDED(mutex_);
  bool Has(absl::string_view key, base::Hlc hlc) const ABSL_LOCKS_EXCLUDED(mutex_);
  // No value up to this HLC is spared, whatever its key.
  base::Hlc least_after() const { return least_after_.load(std::memory_order_relaxed); }

 private:
  mutable absl::Mutex mutex_;
  std::vector<std::pair<ListRange, base::Hlc>> ranges_ ABSL_GUARDED_BY(mutex_);
  std::atomic<base::Hlc> least_after_ = kNone;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_SPARED_VALUES_H_
