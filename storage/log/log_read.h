// Reads of the log that have begun (Log::StartRead), and the way to finish many of them together.
#ifndef SLIPSTREAM_STORAGE_LOG_LOG_READ_H_
#define SLIPSTREAM_STORAGE_LOG_LOG_READ_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "storage/io/aligned_buffer.h"
#include "storage/io/file_system.h"
#include "storage/location.h"
#include "storage/log/log_bytes.h"

namespace slipstream::storage {

// A read but for the reading of the file, if it takes that. It has either `bytes` or `file`.
struct StartedLogRead {
  // The offsets in the segment between which its pages lie.
  uint64_t pages_begin() const;
  uint64_t pages_end() const;
  // Returns room for those pages.
  LogBytes Allocate() const;

  Location location;
  size_t count = 0;
  absl::optional<LogBytes> bytes = {};    // If the log had them in memory.
  std::shared_ptr<const File> file = {};  // Shared, as the segment may be dropped meanwhile.
};

// The bytes of many reads. Neighbours in the log share one read of the disk and its buffer, so that
// a small record does not take a page of memory. Thread-compatible.
class JoinedReads {
 public:
  // What one read of the disk takes at most, unless a single record is longer.
  static constexpr uint64_t kBytesMax = 64 << 10;
  // The pages in memory at a time, about. Beyond that the records are copied out of them.
  static constexpr uint64_t kRoundBytes = 1 << 20;

  // Finishes all `reads`. They must outlive this object.
  JoinedReads(FileSystem* fs, absl::Span<const StartedLogRead* const> reads);

  // The bytes of reads[index], valid as long as this object. Errors as File::Read, which may be due
  // to a neighbour's pages.
  const absl::StatusOr<absl::string_view>& bytes(size_t index) const { return bytes_[index]; }

 private:
  size_t ReadRound(FileSystem* fs, absl::Span<const StartedLogRead* const> reads,
                   absl::Span<const size_t> indexes);
  void CopyOut(absl::Span<const size_t> indexes);

  std::vector<AlignedBuffer> buffers_;     // Of the last round.
  std::vector<std::vector<char>> copies_;  // Of each earlier one.
  std::vector<absl::StatusOr<absl::string_view>> bytes_;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_LOG_LOG_READ_H_
