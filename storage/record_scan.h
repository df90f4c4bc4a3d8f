// RecordScan: the current records of a store in the order of its log, which is the order in which
// a disk gives them fastest.
#ifndef SLIPSTREAM_STORAGE_RECORD_SCAN_H_
#define SLIPSTREAM_STORAGE_RECORD_SCAN_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/entry.h"

namespace slipstream::storage {

// Each record that it gives, tombstones too, was current at some moment of the scan's life. It may
// leave out records that were written or moved since it began, those of streamed transactions, and
// those beside damage. Not thread-safe.
class RecordScan {
 public:
  struct PageLimits {
    size_t count_max = 0;
    size_t bytes_max = 0;  // Of keys, values and record headers. A single record may exceed it.
  };

  virtual ~RecordScan() = default;

  // Returns the next records. Its work is bounded, so there may be none before the end. Errors as
  // Engine::VisitEntries and File::Read.
  virtual absl::StatusOr<std::vector<Record>> Next(const PageLimits& limits) = 0;

  virtual bool has_ended() const = 0;
  virtual uint64_t memory_bytes() const = 0;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_RECORD_SCAN_H_
