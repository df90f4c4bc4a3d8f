// A library to be loaded into a program before all others. It gives the program clocks that a test
// can set at any time. The file $CLOCK_OFFSET_FILE has up to three int64_t: the seconds by which
// CLOCK_REALTIME, CLOCK_MONOTONIC and CLOCK_BOOTTIME are ahead of the kernel's. Time namespaces do
// not move the first clock, nor the others of a running program.

#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdarg>
#include <cstdint>
#include <cstdlib>

namespace {

struct Offsets {
  std::atomic<int64_t> wall, steady, boot;
};

// Null while other libraries start.
const Offsets* offset = nullptr;

__attribute__((constructor)) void MapOffset() {
  const char* const path = std::getenv("CLOCK_OFFSET_FILE");
  if (path == nullptr) std::abort();
  const int descriptor = open(path, O_RDONLY | O_CLOEXEC);
  const void* const mapped = mmap(nullptr, sizeof(*offset), PROT_READ, MAP_SHARED, descriptor, 0);
  if (mapped == MAP_FAILED) std::abort();
  close(descriptor);
  offset = static_cast<const Offsets*>(mapped);
}

int64_t OffsetSeconds(clockid_t clock) {
  if (offset == nullptr) return 0;
  if (clock == CLOCK_REALTIME) return offset->wall;
  if (clock == CLOCK_MONOTONIC) return offset->steady;
  return clock == CLOCK_BOOTTIME ? offset->boot.load() : 0;
}

// Returns `deadline` by the kernel's clock.
timespec ForKernel(timespec deadline, clockid_t clock) {
  time_t seconds = 0;
  if (!__builtin_sub_overflow(deadline.tv_sec, OffsetSeconds(clock), &seconds) && seconds > 0)
    deadline.tv_sec = seconds;
  return deadline;
}

// A static with an initializer would not do: a thread that finds another one initializing it waits
// by calling syscall(), and so comes back here until its stack is full.
decltype(&syscall) NextSyscall() {
  static constinit std::atomic<void*> next = nullptr;
  if (next == nullptr) next = dlsym(RTLD_NEXT, "syscall");
  return reinterpret_cast<decltype(&syscall)>(next.load());
}

}  // namespace

// Abseil, and so gRPC, waits until a time of the wall clock. The kernel has to get that by its own.
// Like the function that it stands for, this takes six arguments however many were given.
extern "C" __attribute__((no_sanitize("address"))) long syscall(long number, ...) noexcept {
  long words[6];
  va_list arguments;
  va_start(arguments, number);
  for (long& word : words) word = va_arg(arguments, long);
  va_end(arguments);
  if (number != SYS_futex || (words[1] & FUTEX_CMD_MASK) != FUTEX_WAIT_BITSET || words[3] == 0)
    return NextSyscall()(number, words[0], words[1], words[2], words[3], words[4], words[5]);
  const timespec asked = *reinterpret_cast<const timespec*>(words[3]);
  const clockid_t clock = (words[1] & FUTEX_CLOCK_REALTIME) != 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  while (true) {
    const timespec deadline = ForKernel(asked, clock);
    const long result =
        NextSyscall()(number, words[0], words[1], words[2], &deadline, words[4], words[5]);
    // As in the kernel, a wait goes on if its clock was set back meanwhile.
    if (result == 0 || errno != ETIMEDOUT || ForKernel(asked, clock).tv_sec <= deadline.tv_sec)
      return result;
  }
}

// SteadyCondition waits so for a time of the steady clock.
extern "C" int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex,
                                      clockid_t clock, const timespec* deadline) {
  static const auto next = reinterpret_cast<decltype(&pthread_cond_clockwait)>(
      dlsym(RTLD_NEXT, "pthread_cond_clockwait"));
  const timespec for_kernel = ForKernel(*deadline, clock);
  return next(condition, mutex, clock, &for_kernel);
}

extern "C" int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, now));
  if (result == 0) now->tv_sec += OffsetSeconds(clock);
  return result;
}

extern "C" int gettimeofday(timeval* now, void*) noexcept {
  timespec time = {};
  const int result = clock_gettime(CLOCK_REALTIME, &time);
  *now = {.tv_sec = time.tv_sec, .tv_usec = time.tv_nsec / 1000};
  return result;
}
