// A library to be loaded into a program before all others. As soon as the file that SUSPENDED_FILE
// names exists, the clocks are as after a day for which the machine was suspended: the boot clock
// has gone on, and the steady clock and all timeouts have not.

#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

namespace {
constexpr time_t kDaySeconds = 24 * 3600;
}  // namespace

extern "C" int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, now));
  if (result != 0 || clock != CLOCK_BOOTTIME) return result;
  const int error = errno;
  if (access(std::getenv("SUSPENDED_FILE"), F_OK) == 0) now->tv_sec += kDaySeconds;
  errno = error;
  return 0;
}
