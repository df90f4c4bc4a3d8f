#include "storage/log/segment_bytes.h"

#include <algorithm>
#include <cstring>
#include <memory>

#include "base/status_macros.h"
#include "storage/frame_size.h"

namespace slipstream::storage {

absl::Status ReadWhatIsLeft(const File& file, uint64_t offset, size_t count, char* destination,
                            std::vector<uint64_t>* lost) {
  const absl::Status status = file.Read(offset, count, destination);
  if (!absl::IsDataLoss(status)) return status;
  if (count <= kPageBytes) {
    std::memset(destination, kUnreadByte, count);
    if (lost != nullptr) lost->push_back(offset);
    return absl::OkStatus();
  }
  const size_t half = std::max<size_t>(count / kPageBytes / 2, 1) * kPageBytes;
  SLIP_RETURN_IF_ERROR(ReadWhatIsLeft(file, offset, half, destination, lost));
  return ReadWhatIsLeft(file, offset + half, count - half, destination + half, lost);
}

absl::StatusOr<absl::string_view> ReadSegmentBytes(FileSystem* fs, const std::string& path,
                                                   uint64_t bytes,
                                                   absl::optional<AlignedBuffer>& buffer,
                                                   std::vector<uint64_t>* lost) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, fs->OpenDirect(path, OpenMode::kRead));
  if (!buffer.has_value() || buffer->capacity() != bytes) buffer.emplace(bytes);
  SLIP_RETURN_IF_ERROR(ReadWhatIsLeft(*file, 0, bytes, buffer->data(), lost));
  return buffer->view();
}

}  // namespace slipstream::storage
