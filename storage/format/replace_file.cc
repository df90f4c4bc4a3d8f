#include "storage/format/replace_file.h"

#include <memory>
#include <string>

#include "base/status_macros.h"
#include "storage/format/segment.h"

namespace slipstream::storage {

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

}  // namespace slipstream::storage
