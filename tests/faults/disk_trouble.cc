// A library to be loaded into a program before all others. It gives the program a disk that a test
// can spoil at any time, by two files in $DISK_TROUBLE_DIRECTORY. A sync waits while the test has
// locked `gate`, and no file grows while `full` exists.

#include <fcntl.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

namespace {

int directory = -1;

__attribute__((constructor)) void OpenDirectory() {
  const char* const path = std::getenv("DISK_TROUBLE_DIRECTORY");
  if (path != nullptr) directory = open(path, O_RDONLY | O_CLOEXEC);
  if (directory < 0) std::abort();
}

bool IsFull() { return faccessat(directory, "full", F_OK, 0) == 0; }

void DelaySync() {
  const int gate = openat(directory, "gate", O_RDONLY | O_CLOEXEC);
  if (gate < 0) return;
  flock(gate, LOCK_SH);
  close(gate);
}

}  // namespace

extern "C" int fsync(int descriptor) {
  DelaySync();
  return static_cast<int>(syscall(SYS_fsync, descriptor));
}

extern "C" int fdatasync(int descriptor) { return fsync(descriptor); }

extern "C" ssize_t pwritev2(int descriptor, const iovec* parts, int count, off_t offset,
                            int flags) {
  if ((flags & RWF_DSYNC) != 0) DelaySync();
  if (IsFull() && offset >= lseek(descriptor, 0, SEEK_END)) {
    errno = ENOSPC;
    return -1;
  }
  return syscall(SYS_pwritev2, descriptor, parts, count, offset, 0, flags);
}

extern "C" ssize_t pwrite(int descriptor, const void* bytes, size_t count, off_t offset) {
  const iovec part{const_cast<void*>(bytes), count};
  return pwritev2(descriptor, &part, 1, offset, 0);
}
