// ScratchFile: room on a disk for what does not fit in memory. The file has no name, so it is gone
// with the process, however that ends.
#ifndef SLIPSTREAM_CLI_OFFLINE_SCRATCH_FILE_H_
#define SLIPSTREAM_CLI_OFFLINE_SCRATCH_FILE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::cli {

// Errors are UNKNOWN; they name the directory, and how to choose another. Not thread-safe.
class ScratchFile {
 public:
  // Creates it in $TMPDIR, else in /tmp. Only its owner could ever open it.
  static absl::StatusOr<std::unique_ptr<ScratchFile>> Create();
  ~ScratchFile();
  ScratchFile(const ScratchFile&) = delete;
  ScratchFile& operator=(const ScratchFile&) = delete;

  absl::Status Append(absl::string_view bytes);
  // Reads exactly `count` bytes, which were appended.
  absl::Status Read(uint64_t offset, size_t count, char* destination) const;

  uint64_t bytes() const { return bytes_; }

 private:
  ScratchFile(std::string directory, int descriptor)
      : directory_(std::move(directory)), descriptor_(descriptor) {}

  const std::string directory_;
  const int descriptor_;
  uint64_t bytes_ = 0;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_OFFLINE_SCRATCH_FILE_H_
