#include "node/threads/steady_condition.h"

#include <pthread.h>
#include <time.h>

#include <algorithm>
#include <cerrno>

#include "base/check.h"

namespace slipstream::node {
namespace {

// Longer ones would overflow; nobody sees the difference.
constexpr absl::Duration kTimeoutMax = absl::Hours(24 * 365);

timespec SteadyDeadlineAfter(absl::Duration timeout) {
  timespec now = {};
  SLIP_CHECK(clock_gettime(CLOCK_MONOTONIC, &now) == 0);
  return absl::ToTimespec(absl::DurationFromTimespec(now) +
                          std::clamp(timeout, absl::ZeroDuration(), kTimeoutMax));
}

}  // namespace

bool SteadyCondition::Await(absl::Mutex* mutex, const absl::Condition& condition,
                            absl::Duration timeout) {
  const timespec deadline = SteadyDeadlineAfter(timeout);
  while (!condition.Eval()) {
    std::unique_lock lock(wait_mutex_);
    mutex->Unlock();
    // wait_until would not do: a C++ library that was built for an old glibc waits by the wall
    // clock, whichever clock it is given.
    const int error = pthread_cond_clockwait(changed_.native_handle(), wait_mutex_.native_handle(),
                                             CLOCK_MONOTONIC, &deadline);
    lock.unlock();
    mutex->Lock();
    if (error == ETIMEDOUT) return condition.Eval();
    SLIP_CHECK(error == 0);
  }
  return true;
}

void SteadyCondition::Notify() {
  const std::lock_guard lock(wait_mutex_);
  changed_.notify_all();
}

}  // namespace slipstream::node
