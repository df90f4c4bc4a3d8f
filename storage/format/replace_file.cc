#include "storage/format/replace_file.h"

#include <algorithm>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "storage/format/segment.h"
#include "storage/io/disk_full.h"

namespace slipstream::storage {
namespace {

// On a full disk a spare is shorter.
constexpr uint64_t kSpareBytes = 64 << 10;

// Returns 0 if there is no such file.
absl::StatusOr<uint64_t> BytesOfSpare(FileSystem* fs, const std::string& spare_path) {
  const absl::StatusOr<std::unique_ptr<File>> file = fs->Open(spare_path, OpenMode::kRead);
  if (absl::IsNotFound(file.status())) return 0;
  SLIP_RETURN_IF_ERROR(file.status());
  return (*file)->Size();
}

}  // namespace

absl::Status ReplaceFile(FileSystem* fs, absl::string_view directory, absl::string_view name,
                         absl::string_view bytes) {
  const std::string path = JoinPath(directory, name);
  const std::string temporary_path = TemporaryName(path);
  SLIP_RETURN_IF_ERROR(WriteWholeFile(fs, temporary_path, bytes));
  SLIP_RETURN_IF_ERROR(fs->Rename(temporary_path, path));
  return fs->SyncDirectory(directory);
}

absl::Status WriteWholeFile(FileSystem* fs, absl::string_view path, absl::string_view bytes) {
  if (absl::Status status = fs->Remove(path); !status.ok() && !absl::IsNotFound(status)) {
    return status;
  }
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, fs->Open(path, OpenMode::kCreate));
  SLIP_RETURN_IF_ERROR(file->Write(0, bytes));
  return file->SyncData();
}

absl::Status KeepSpare(FileSystem* fs, const std::string& path, uint64_t file_bytes) {
  const std::string spare_path = absl::StrCat(path, kSpareSuffix);
  const uint64_t needed_bytes = 2 * file_bytes;
  SLIP_ASSIGN_OR_RETURN(const uint64_t present_bytes, BytesOfSpare(fs, spare_path));
  if (present_bytes >= needed_bytes) return absl::OkStatus();
  for (uint64_t bytes = std::max(kSpareBytes, needed_bytes);; bytes /= 2) {
    const absl::Status status = WriteWholeFile(fs, spare_path, std::string(bytes, '\0'));
    if (!IsDiskFull(status) || bytes / 2 < needed_bytes) return status;
  }
}

absl::Status ReplaceWithSpare(FileSystem* fs, const std::string& path, uint64_t file_bytes,
                              absl::FunctionRef<absl::Status()> replace) {
  absl::Status status = replace();
  if (!IsDiskFull(status)) return status;
  const absl::Status removed = fs->Remove(absl::StrCat(path, kSpareSuffix));
  if (!removed.ok()) return absl::IsNotFound(removed) ? status : removed;
  status = replace();
  // At once, as other files would take the space. If this fails, the owner's next call of KeepSpare
  // tries again.
  if (status.ok()) KeepSpare(fs, path, file_bytes).IgnoreError();
  return status;
}

}  // namespace slipstream::storage
