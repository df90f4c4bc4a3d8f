// PutLimit: where puts stop on a disk that fills, which is before the log does. The members of a
// cluster hold the same keys and fill up together, and none collects before all have taken the last
// writes of the others. The figures: docs/internals/storage_format.md, "A full disk".
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_PUT_LIMIT_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_PUT_LIMIT_H_

#include <atomic>
#include <cstdint>

#include "absl/status/status.h"

namespace slipstream::storage {

// Thread-safe.
class PutLimit {
 public:
  struct Space {
    uint64_t free_bytes = 0;      // As FileSystem::FreeBytes.
    uint64_t unused_bytes = 0;    // Of the log's files, with the reserve.
    uint64_t segment_bytes = 0;   // Of the next segment.
    uint64_t headroom_bytes = 0;  // What collection needs; 0 in a store without a reserve.
  };
  void Update(const Space& space);

  bool is_reached() const { return is_reached_.load(std::memory_order_relaxed); }
  // How much of what the file system calls free lies beyond the limit.
  uint64_t reserved_bytes() const { return reserved_bytes_.load(std::memory_order_relaxed); }
  // RESOURCE_EXHAUSTED (DISK_FULL) if it is reached.
  absl::Status Check() const;

 private:
  std::atomic<bool> is_reached_ = false;
  std::atomic<uint64_t> reserved_bytes_ = 0;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_PUT_LIMIT_H_
