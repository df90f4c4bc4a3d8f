// ReadSegmentBytes: all of a segment's file in memory, for whoever scans it.
#ifndef SLIPSTREAM_STORAGE_LOG_SEGMENT_BYTES_H_
#define SLIPSTREAM_STORAGE_LOG_SEGMENT_BYTES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "storage/io/aligned_buffer.h"
#include "storage/io/file_system.h"

namespace slipstream::storage {

// What stands for the bytes of a page that was not read, in memory and in a snapshot.
inline constexpr char kUnreadByte = '\xff';

// As File::Read, of whole pages. Those that the device has lost are filled with bytes that fail
// every check, and their offsets are appended to `lost`, rising, unless that is null.
absl::Status ReadWhatIsLeft(const File& file, uint64_t offset, size_t count, char* destination,
                            std::vector<uint64_t>* lost = nullptr);

// Reads, as ReadWhatIsLeft, the first `bytes` of the file `path` into `buffer`, which is used again
// if it has that length: to touch as much fresh memory takes as long as to scan it. The file is
// closed when this returns: there may be more segments than files may be open.
absl::StatusOr<absl::string_view> ReadSegmentBytes(FileSystem* fs, const std::string& path,
                                                   uint64_t bytes,
                                                   absl::optional<AlignedBuffer>& buffer,
                                                   std::vector<uint64_t>* lost = nullptr);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_LOG_SEGMENT_BYTES_H_
