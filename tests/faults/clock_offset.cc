// A library to be loaded into a program before all others. It gives the program a wall clock that a
// test can set at any time: ahead of the kernel's by as many seconds as the int64_t in the file
// $CLOCK_OFFSET_FILE says. Time namespaces do not move that clock.

#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include <atomic>
#include <cstdarg>
#include <cstdint>
#include <cstdlib>

namespace {

// Null while other libraries start.
const std::atomic<int64_t>* offset = nullptr;

__attribute__((constructor)) void MapOffset() {
  const char* const path = std::getenv("CLOCK_OFFSET_FILE");
  if (path == nullptr) std::abort();
  const int descriptor = open(path, O_RDONLY | O_CLOEXEC);
  const void* const mapped = mmap(nullptr, sizeof(*offset), PROT_READ, MAP_SHARED, descriptor, 0);
  if (mapped == MAP_FAILED) std::abort();
  close(descriptor);
  offset = static_cast<const std::atomic<int64_t>*>(mapped);
}

int64_t OffsetSeconds() { return offset == nullptr ? 0 : offset->load(); }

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
  timespec deadline = {};
  if (number == SYS_futex && (words[1] & FUTEX_CLOCK_REALTIME) != 0 && words[3] != 0) {
    deadline = *reinterpret_cast<const timespec*>(words[3]);
    if (deadline.tv_sec > OffsetSeconds()) deadline.tv_sec -= OffsetSeconds();
    words[3] = reinterpret_cast<long>(&deadline);
  }
  return NextSyscall()(number, words[0], words[1], words[2], words[3], words[4], words[5]);
}

extern "C" int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, now));
  if (result == 0 && clock == CLOCK_REALTIME) now->tv_sec += OffsetSeconds();
  return result;
}

extern "C" int gettimeofday(timeval* now, void*) noexcept {
  timespec time = {};
  const int result = clock_gettime(CLOCK_REALTIME, &time);
  *now = {.tv_sec = time.tv_sec, .tv_usec = time.tv_nsec / 1000};
  return result;
}
