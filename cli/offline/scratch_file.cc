#include "cli/offline/scratch_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "absl/strings/str_cat.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

absl::Status ScratchError(absl::string_view verb, const std::string& directory, int error) {
  return absl::UnknownError(absl::StrCat("cannot ", verb, " a temporary file in \"",
                                         Escape(directory), "\": ", std::strerror(error),
                                         "; the variable TMPDIR names another directory"));
}

}  // namespace

absl::StatusOr<std::unique_ptr<ScratchFile>> ScratchFile::Create() {
  std::string directory(absl::NullSafeStringView(std::getenv("TMPDIR")));
  if (directory.empty()) directory = "/tmp";
  // Not every file system has O_TMPFILE.
  std::string path = absl::StrCat(directory, "/slipctl-XXXXXX");
  const int descriptor = ::mkostemp(path.data(), O_CLOEXEC);
  if (descriptor < 0) return ScratchError("create", directory, errno);
  std::unique_ptr<ScratchFile> file(new ScratchFile(directory, descriptor));
  if (::unlink(path.c_str()) != 0) return ScratchError("unlink", directory, errno);
  return file;
}

ScratchFile::~ScratchFile() { ::close(descriptor_); }

absl::Status ScratchFile::Append(absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(descriptor_, bytes.data(), bytes.size());
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return ScratchError("write", directory_, errno);
    bytes.remove_prefix(static_cast<size_t>(count));
    bytes_ += static_cast<uint64_t>(count);
  }
  return absl::OkStatus();
}

absl::Status ScratchFile::Read(uint64_t offset, size_t count, char* destination) const {
  for (size_t done = 0; done < count;) {
    const ssize_t read =
        ::pread(descriptor_, destination + done, count - done, static_cast<off_t>(offset + done));
    if (read < 0 && errno == EINTR) continue;
    if (read <= 0) return ScratchError("read", directory_, read < 0 ? errno : EIO);
    done += static_cast<size_t>(read);
  }
  return absl::OkStatus();
}

}  // namespace slipstream::cli
