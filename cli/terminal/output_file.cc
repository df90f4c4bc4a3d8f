#include "cli/terminal/output_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// Returns `path` whole: who reads of a file wants to find it.
std::string Named(const std::string& path) { return absl::StrCat("\"", Escape(path), "\""); }

absl::Status WriteError(const std::string& path, int error) {
  return absl::UnknownError(absl::StrCat("cannot write ", Named(path), ": ", std::strerror(error)));
}

absl::Status ExistsError(const std::string& path) {
  return absl::AlreadyExistsError(absl::StrCat(Named(path), " is there already"));
}

absl::Status SyncDirectoryOf(const std::string& path) {
  const size_t slash = path.rfind('/');
  const std::string directory = slash == std::string::npos ? "." : path.substr(0, slash + 1);
  const int descriptor = ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0) return WriteError(directory, errno);
  const int error = ::fsync(descriptor) == 0 ? 0 : errno;
  ::close(descriptor);
  // Some network shares cannot sync a directory, and need not.
  const bool is_done = error == 0 || error == EINVAL || error == EOPNOTSUPP || error == ENOSYS;
  return is_done ? absl::OkStatus() : WriteError(directory, error);
}

}  // namespace

absl::StatusOr<std::unique_ptr<OutputFile>> OutputFile::Create(const std::string& path,
                                                               OnExisting on_existing,
                                                               Readers readers) {
  struct stat existing = {};
  if (::stat(path.c_str(), &existing) == 0) {
    if (!S_ISREG(existing.st_mode)) {
      return absl::FailedPreconditionError(absl::StrCat(
          Named(path), " is not a regular file; write to standard output, and redirect that"));
    }
    if (on_existing == OnExisting::kRefuse) return ExistsError(path);
  }
  // In a container each run has the same pid, also one that was killed and has left its file.
  for (pid_t number = ::getpid();; ++number) {
    std::string partial_path = absl::StrCat(path, ".", number, ".partial");
    const int descriptor = ::open(partial_path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                                  readers == Readers::kOwner ? 0600 : 0666);
    if (descriptor >= 0) {
      return std::unique_ptr<OutputFile>(
          new OutputFile(path, std::move(partial_path), on_existing, descriptor));
    }
    if (errno != EEXIST) return WriteError(partial_path, errno);
  }
}

OutputFile::~OutputFile() {
  ::close(descriptor_);
  if (!partial_path_.empty()) ::unlink(partial_path_.c_str());
}

absl::Status OutputFile::Append(absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(descriptor_, bytes.data(), bytes.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return WriteError(partial_path_, errno);
    bytes.remove_prefix(static_cast<size_t>(count));
  }
  return absl::OkStatus();
}

absl::Status OutputFile::Commit() {
  if (::fsync(descriptor_) != 0) return WriteError(partial_path_, errno);
  const char* const from = partial_path_.c_str();
  const char* const to = path_.c_str();
  int result = -1;
  if (on_existing_ == OnExisting::kRefuse) {
    result = ::renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE);
    if (result != 0 && errno == EEXIST) return ExistsError(path_);
  }
  // Some file systems know only the plain form.
  if (result != 0) result = std::rename(from, to);
  if (result != 0) return WriteError(path_, errno);
  partial_path_.clear();
  return SyncDirectoryOf(path_);
}

absl::Status WriteFile(const std::string& path, absl::string_view bytes, OnExisting on_existing,
                       Readers readers) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<OutputFile> file,
                        OutputFile::Create(path, on_existing, readers));
  SLIP_RETURN_IF_ERROR(file->Append(bytes));
  return file->Commit();
}

}  // namespace slipstream::cli
