// RestoredFile: the file `restored`, which says for a time that a data directory was made of a
// snapshot, and what has become of its keys. Layout: docs/internals/storage_format.md, "Restored".
#ifndef SLIPSTREAM_NODE_FILES_RESTORED_FILE_H_
#define SLIPSTREAM_NODE_FILES_RESTORED_FILE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "base/version.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

inline constexpr absl::string_view kRestoredFileName = "restored";
inline constexpr absl::string_view kRestoredMagic = "SLIPREST";

// Times are Unix milliseconds.
struct RestoredFile {
  uint64_t snapshot_at_ms = 0;
  base::Hlc snapshot_hlc = 0;  // No record of the snapshot has a greater one.
  uint64_t restored_at_ms = 0;
  uint64_t ends_at_ms = 0;  // When the file is to go; 0: no node has run on it yet.
  // Keys of the snapshot that peers have deleted or replaced by writes from before the restore.
  uint64_t deleted_key_count = 0;
  uint64_t replaced_key_count = 0;
  friend bool operator==(const RestoredFile&, const RestoredFile&) = default;
};

std::string EncodeRestoredFile(const RestoredFile& file);
// DATA_LOSS if `bytes` fail their checks, or are of another format.
absl::StatusOr<RestoredFile> DecodeRestoredFile(absl::string_view bytes);
// NOT_FOUND if `directory` has none; others as DecodeRestoredFile and the file system.
absl::StatusOr<RestoredFile> ReadRestoredFile(storage::FileSystem* fs, absl::string_view directory);
// As storage::ReplaceFile.
absl::Status WriteRestoredFile(storage::FileSystem* fs, absl::string_view directory,
                               const RestoredFile& file);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_FILES_RESTORED_FILE_H_
