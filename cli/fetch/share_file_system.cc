#include "cli/fetch/share_file_system.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <string>

namespace slipstream::cli {
namespace {

bool LacksDirectorySync(const std::string& directory) {
  const int descriptor = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return false;
  const int error = ::fsync(descriptor) == 0 ? 0 : errno;
  ::close(descriptor);
  return error == EINVAL || error == EOPNOTSUPP || error == ENOSYS;
}

}  // namespace

absl::Status ShareFileSystem::SyncDirectory(absl::string_view path) {
  const absl::Status status = PosixFileSystem::SyncDirectory(path);
  return status.ok() || LacksDirectorySync(std::string(path)) ? absl::OkStatus() : status;
}

}  // namespace slipstream::cli
