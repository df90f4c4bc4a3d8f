// BulkSource: the scans from which peers that lack nearly everything are served. What a bulk copy
// is: docs/internals/replication.md.
#ifndef SLIPSTREAM_NODE_STORE_BULK_SOURCE_H_
#define SLIPSTREAM_NODE_STORE_BULK_SOURCE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "storage/engine.h"
#include "storage/entry.h"
#include "storage/record_scan.h"

namespace slipstream::node {

// Thread-safe.
class BulkSource {
 public:
  static constexpr size_t kCopiesMax = 4;
  // A copy whose next page nobody asks for is forgotten after this time.
  static constexpr absl::Duration kIdleMax = absl::Seconds(30);

  struct Page {
    std::vector<storage::Record> records = {};
    bool has_more = false;
  };

  // Returns the next page of the copy `copy_id`, which begins if it is unknown. Beyond kCopiesMax
  // it ends at once. `engine` must outlive this object. Errors as RecordScan::Next.
  absl::StatusOr<Page> Next(storage::Engine& engine, uint64_t copy_id,
                            const storage::RecordScan::PageLimits& limits)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // Forgets idle copies, unless a page is being read.
  void Step(absl::Duration steady) ABSL_LOCKS_EXCLUDED(mutex_);

  uint64_t memory_bytes() const { return memory_bytes_; }

 private:
  struct Copy {
    // Null after the end. The copy stays known, as its peer has asked ahead.
    std::unique_ptr<storage::RecordScan> scan;
    absl::optional<absl::Duration> idle_since;
  };

  void CountMemory() ABSL_SHARED_LOCKS_REQUIRED(mutex_);

  absl::Mutex mutex_;  // Held while a page is read, so that all copies together take one core.
  std::map<uint64_t, Copy> copies_ ABSL_GUARDED_BY(mutex_);
  std::atomic<uint64_t> memory_bytes_ = 0;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_STORE_BULK_SOURCE_H_
