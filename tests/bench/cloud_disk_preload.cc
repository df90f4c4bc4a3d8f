// A library to be loaded into a server before all others. Once the file $CLOUD_DISK_SWITCH exists,
// no call for the disk returns sooner than a cloud's volume would let it.
// The model: docs/internals/benchmark_method.md.

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <cstdlib>

namespace {

constexpr int64_t kSecondNs = 1'000'000'000;
constexpr int64_t kLatencyNs = 2'000'000;
constexpr int64_t kBurstNs = 50'000'000;
constexpr int64_t kPageBytes = 4096;
// The kernel writes back in pieces, between which other requests get their turns.
constexpr int64_t kWriteBackBytes = 1 << 20;

// A limit on a rate, of which kBurstNs can be saved up. Thread-safe.
class Allowance {
 public:
  explicit constexpr Allowance(int64_t per_second) : unit_ns_(kSecondNs / per_second) {}

  // Returns the time from which `count` more are allowed.
  int64_t Spend(int64_t count, int64_t now_ns) {
    int64_t before = spent_until_ns_;
    while (true) {
      const int64_t after = std::max(before, now_ns - kBurstNs) + count * unit_ns_;
      if (spent_until_ns_.compare_exchange_weak(before, after)) return std::max(after, now_ns);
    }
  }

 private:
  const int64_t unit_ns_;
  std::atomic<int64_t> spent_until_ns_ = 0;
};

constinit Allowance request_allowance(3'000);
constinit Allowance byte_allowance(125'000'000);
std::array<std::atomic<int64_t>, 1 << 16> dirty_bytes;

std::atomic<int64_t>& DirtyBytesOf(int descriptor) {
  return dirty_bytes[static_cast<size_t>(descriptor) % dirty_bytes.size()];
}

int64_t NowNs() {
  timespec now = {};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * kSecondNs + now.tv_nsec;
}

bool IsSwitchedOn() {
  static std::atomic<bool> is_on = false;
  if (is_on) return true;
  const char* const path = std::getenv("CLOUD_DISK_SWITCH");
  if (path == nullptr) std::abort();
  if (access(path, F_OK) == 0) is_on = true;
  return is_on;
}

struct Requests {
  int64_t begin_ns = 0;
  int64_t count = 1;
  int64_t bytes = 0;
};

// The real disk has served them already, and the time that it took is part of the model's.
void AwaitVolume(const Requests& requests) {
  if (!IsSwitchedOn()) return;
  const int64_t end_ns =
      kLatencyNs + std::max(request_allowance.Spend(requests.count, requests.begin_ns),
                            byte_allowance.Spend(requests.bytes, requests.begin_ns));
  const timespec end = {.tv_sec = end_ns / kSecondNs, .tv_nsec = end_ns % kSecondNs};
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, nullptr) == EINTR) {
  }
}

bool PassesPageCache(int descriptor) { return (fcntl(descriptor, F_GETFL) & O_DIRECT) != 0; }

int Sync(int system_call, int descriptor) {
  int64_t begin_ns = NowNs();
  int64_t bytes = DirtyBytesOf(descriptor).exchange(0);
  if (syscall(system_call, descriptor) != 0) return -1;
  do {
    AwaitVolume({.begin_ns = begin_ns, .bytes = std::min(bytes, kWriteBackBytes)});
    bytes -= kWriteBackBytes;
    begin_ns = NowNs();
  } while (bytes > 0);
  return 0;
}

}  // namespace

// A fortified build has a function of that name in <unistd.h>.
extern "C" ssize_t ReadAt(int descriptor, void* bytes, size_t count, off_t offset) asm("pread");
extern "C" ssize_t ReadAt(int descriptor, void* bytes, size_t count, off_t offset) {
  const int64_t begin_ns = NowNs();
  const ssize_t moved = syscall(SYS_pread64, descriptor, bytes, count, offset);
  if (moved > 0 && PassesPageCache(descriptor)) AwaitVolume({.begin_ns = begin_ns, .bytes = moved});
  return moved;
}

// The engine submits only reads. Each counts as one page.
extern "C" int io_uring_submit_and_wait(struct io_uring* ring, unsigned awaited_count) {
  static const auto submit =
      reinterpret_cast<decltype(&io_uring_submit_and_wait)>(dlsym(RTLD_NEXT, __func__));
  const int64_t begin_ns = NowNs();
  const int count = submit(ring, awaited_count);
  if (count > 0) AwaitVolume({.begin_ns = begin_ns, .count = count, .bytes = count * kPageBytes});
  return count;
}

extern "C" ssize_t pwritev2(int descriptor, const iovec* parts, int count, off_t offset,
                            int flags) {
  const int64_t begin_ns = NowNs();
  const ssize_t moved = syscall(SYS_pwritev2, descriptor, parts, count, offset, 0, flags);
  if (moved <= 0) return moved;
  if ((flags & RWF_DSYNC) != 0 || PassesPageCache(descriptor)) {
    AwaitVolume({.begin_ns = begin_ns, .bytes = moved});
  } else {
    DirtyBytesOf(descriptor) += moved;
  }
  return moved;
}

extern "C" ssize_t pwrite(int descriptor, const void* bytes, size_t count, off_t offset) {
  const iovec part{const_cast<void*>(bytes), count};
  return pwritev2(descriptor, &part, 1, offset, 0);
}

// What goes to a socket is noted too, but never synced.
extern "C" ssize_t write(int descriptor, const void* bytes, size_t count) {
  const ssize_t moved = syscall(SYS_write, descriptor, bytes, count);
  if (moved > 0) DirtyBytesOf(descriptor) += moved;
  return moved;
}

extern "C" int close(int descriptor) {
  DirtyBytesOf(descriptor) = 0;
  return static_cast<int>(syscall(SYS_close, descriptor));
}

extern "C" int fsync(int descriptor) { return Sync(SYS_fsync, descriptor); }

extern "C" int fdatasync(int descriptor) { return Sync(SYS_fdatasync, descriptor); }
