// What a Log is told, and what it tells of itself.
#ifndef SLIPSTREAM_STORAGE_LOG_LOG_OPTIONS_H_
#define SLIPSTREAM_STORAGE_LOG_LOG_OPTIONS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "absl/types/optional.h"
#include "storage/format/segment.h"
#include "storage/io/file_system.h"

namespace slipstream::storage {

struct LogOptions {
  uint64_t node_id = 0;
  uint64_t segment_bytes = 0;
  // What the first segments have: they grow with the log up to segment_bytes. 0: all have that.
  uint64_t first_segment_bytes = 0;
  uint32_t frame_bytes_target = 0;
  uint64_t unflushed_bytes_max = 0;
  uint32_t frames_in_flight_max = 1;
  uint32_t reserve_segments = 0;  // Prepared ones that ordinary appends leave alone.
  size_t open_files_max = 128;    // Of full segments, kept open to be read again.
  // Says whether the directory is still there, as long as the log is used; null: nobody asks.
  const DirectoryLock* directory_lock = nullptr;
  ZeroWrites zero_writes = ZeroWrites::kLong;  // Of new segments.
};

// Returns how long a segment is at least, but for one that is made in need: any append fits into
// it.
inline uint64_t FirstSegmentBytes(const LogOptions& options) {
  return options.first_segment_bytes == 0 ? options.segment_bytes : options.first_segment_bytes;
}

// As LogStats has them.
struct LogCounts {
  std::atomic<uint64_t> frames{0};
  std::atomic<uint64_t> syncs{0};
  std::atomic<uint64_t> appended_bytes{0};
  std::atomic<uint64_t> copied_bytes{0};
};

struct LogStats {
  uint64_t segment_count = 0;
  uint64_t log_bytes = 0;
  uint64_t frame_count = 0;
  uint64_t sync_count = 0;
  uint64_t appended_bytes = 0;  // Of Puts and Deletes in this life, copies by compaction left out.
  uint64_t copied_bytes = 0;    // Of those.
  absl::optional<IoPath> io_path;  // Of the newest segment; nullopt if there is none.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_LOG_LOG_OPTIONS_H_
