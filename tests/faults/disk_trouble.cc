// A library to be loaded into a program before all others. It gives the program a disk that a test
// can spoil at any time, by files in $DISK_TROUBLE_DIRECTORY. A sync waits while the test has
// locked `gate`, and no file grows while `full` exists. While the link `unreadable` leads to a
// file, no pread of that gets the sector whose offset `sector` has as an int64_t. While `slow`
// exists, each pread takes 5 ms. While `striped` exists, a pread fails if it meets an odd stripe of
// 64 KiB. Every read, write and sync waits while the test has locked `stuck`.

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <ctime>

namespace {

constexpr int64_t kSectorBytes = 4096;
constexpr int64_t kStripeBytes = 64 << 10;
constexpr timespec kSlowReadTime = {.tv_sec = 0, .tv_nsec = 5'000'000};

int directory = -1;

__attribute__((constructor)) void OpenDirectory() {
  const char* const path = std::getenv("DISK_TROUBLE_DIRECTORY");
  if (path != nullptr) directory = open(path, O_RDONLY | O_CLOEXEC);
  if (directory < 0) std::abort();
}

bool IsFull() { return faccessat(directory, "full", F_OK, 0) == 0; }

void WaitWhileLocked(const char* name) {
  const int gate = openat(directory, name, O_RDONLY | O_CLOEXEC);
  if (gate < 0) return;
  flock(gate, LOCK_SH);
  close(gate);
}

bool MeetsBadStripe(int64_t begin, int64_t end) {
  const int64_t first = begin / kStripeBytes;
  return (first % 2 == 1 || end > (first + 1) * kStripeBytes) &&
         faccessat(directory, "striped", F_OK, 0) == 0;
}

bool MeetsBadSector(int descriptor, int64_t begin, int64_t end) {
  struct stat bad = {};
  struct stat file = {};
  if (fstatat(directory, "unreadable", &bad, 0) != 0 || fstat(descriptor, &file) != 0) return false;
  if (file.st_dev != bad.st_dev || file.st_ino != bad.st_ino) return false;
  int64_t sector = 0;
  const int place = openat(directory, "sector", O_RDONLY | O_CLOEXEC);
  if (read(place, &sector, sizeof(sector)) != sizeof(sector)) std::abort();
  close(place);
  return begin < sector + kSectorBytes && end > sector;
}

}  // namespace

// A fortified build has a function of that name in <unistd.h>.
extern "C" ssize_t ReadAt(int descriptor, void* bytes, size_t count, off_t offset) asm("pread");
extern "C" ssize_t ReadAt(int descriptor, void* bytes, size_t count, off_t offset) {
  WaitWhileLocked("stuck");
  if (faccessat(directory, "slow", F_OK, 0) == 0)
    clock_nanosleep(CLOCK_MONOTONIC, 0, &kSlowReadTime, nullptr);
  const int64_t end = offset + static_cast<int64_t>(count);
  if (MeetsBadStripe(offset, end) || MeetsBadSector(descriptor, offset, end)) {
    errno = EIO;
    return -1;
  }
  return syscall(SYS_pread64, descriptor, bytes, count, offset);
}

extern "C" int fsync(int descriptor) {
  WaitWhileLocked("stuck");
  WaitWhileLocked("gate");
  return static_cast<int>(syscall(SYS_fsync, descriptor));
}

extern "C" int fdatasync(int descriptor) { return fsync(descriptor); }

extern "C" ssize_t pwritev2(int descriptor, const iovec* parts, int count, off_t offset,
                            int flags) {
  WaitWhileLocked("stuck");
  if ((flags & RWF_DSYNC) != 0) WaitWhileLocked("gate");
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
