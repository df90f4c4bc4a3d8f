// A library to be loaded into a program before all others. It makes calls fail as they do on some
// network shares, each with the errno that its variable holds: SHARE_LINK, SHARE_FLOCK, and
// SHARE_FSYNC for the sync of a directory. SHARE_UNLINK is for files whose names end with ".busy".

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <string>

namespace {

bool Fails(const char* variable) {
  const char* const error = std::getenv(variable);
  if (error != nullptr) errno = std::atoi(error);
  return error != nullptr;
}

}  // namespace

extern "C" int link(const char* from, const char* to) noexcept {
  return Fails("SHARE_LINK") ? -1 : linkat(AT_FDCWD, from, AT_FDCWD, to, 0);
}

extern "C" int unlinkat(int directory, const char* path, int flags) noexcept {
  if (std::string(path).ends_with(".busy") && Fails("SHARE_UNLINK")) return -1;
  return static_cast<int>(syscall(SYS_unlinkat, directory, path, flags));
}

extern "C" int flock(int descriptor, int operation) noexcept {
  return Fails("SHARE_FLOCK") ? -1 : static_cast<int>(syscall(SYS_flock, descriptor, operation));
}

extern "C" int fsync(int descriptor) {
  struct stat found = {};
  if (fstat(descriptor, &found) == 0 && S_ISDIR(found.st_mode) && Fails("SHARE_FSYNC")) return -1;
  return static_cast<int>(syscall(SYS_fsync, descriptor));
}
