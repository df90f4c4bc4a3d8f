#include "cli/lock/boot_clock.h"

#include <poll.h>

#include <algorithm>
#include <ctime>

namespace slipstream::cli {
namespace {

// The timeout of a wait stands still while the machine is suspended. So this is how late a deadline
// is noticed when the machine wakes up.
constexpr absl::Duration kWaitMax = absl::Milliseconds(100);

}  // namespace

absl::Duration BootNow() {
  timespec now = {};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return absl::DurationFromTimespec(now);
}

void AwaitReadable(const std::vector<int>& descriptors, absl::Duration deadline) {
  std::vector<pollfd> waits;
  for (const int descriptor : descriptors) waits.push_back({.fd = descriptor, .events = POLLIN});
  const timespec timeout =
      absl::ToTimespec(std::clamp(deadline - BootNow(), absl::ZeroDuration(), kWaitMax));
  ::ppoll(waits.data(), waits.size(), &timeout, nullptr);
}

}  // namespace slipstream::cli
