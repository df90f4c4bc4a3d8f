// Makes every timed wait of Abseil in the program last as long as it was meant to when it began.
//
// Abseil waits until a time of the wall clock, and the kernel lengthens such a wait when that clock
// is set back. gRPC's timers run on those waits, so a step back would hold up all deadlines,
// keepalives and reconnections for as long as the step is. Abseil defines the function below as a
// weak symbol, and the program's own definition also serves the shared libraries.

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdint>
#include <ctime>

#include "absl/base/config.h"
#include "absl/synchronization/internal/create_thread_identity.h"
#include "absl/synchronization/internal/kernel_timeout.h"
#include "absl/synchronization/internal/per_thread_sem.h"
#include "absl/synchronization/internal/waiter.h"
#include "absl/time/time.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {
namespace {

using absl::synchronization_internal::KernelTimeout;
using absl::synchronization_internal::Waiter;

// A thread's Waiter is a futex that counts the posts which the thread has not taken yet.
using PostCount = std::atomic<int32_t>;
static_assert(ABSL_WAITER_MODE == ABSL_WAITER_MODE_FUTEX);
static_assert(sizeof(Waiter) == sizeof(PostCount));

absl::Duration TimeLeft(KernelTimeout timeout) {
  // The deadline comes from Abseil's wall clock or from the kernel's, and Abseil's follows a step
  // up to two seconds late. By the later of the two, a wait may then end early, but never late.
  timespec kernel_now = {};
  ::clock_gettime(CLOCK_REALTIME, &kernel_now);
  const absl::Time now = std::max(WallNow(), absl::TimeFromTimespec(kernel_now));
  return std::max(absl::TimeFromTimespec(timeout.MakeAbsTimespec()) - now, absl::ZeroDuration());
}

// Returns whether there is a post within `duration`.
bool AwaitPost(PostCount& posts, absl::Duration duration) {
  const timespec end = absl::ToTimespec(SteadyNow() + duration);
  while (posts.load(std::memory_order_relaxed) == 0) {
    const auto result = ::syscall(SYS_futex, &posts, FUTEX_WAIT_BITSET_PRIVATE, 0, &end, nullptr,
                                  FUTEX_BITSET_MATCH_ANY);
    if (result != 0 && errno == ETIMEDOUT) return false;
  }
  return true;
}

}  // namespace

extern "C" bool ABSL_INTERNAL_C_SYMBOL(AbslInternalPerThreadSemWait)(KernelTimeout t) {
  Waiter* const waiter =
      Waiter::GetWaiter(absl::synchronization_internal::GetOrCreateCurrentThreadIdentity());
  if (t.has_timeout() && !AwaitPost(*reinterpret_cast<PostCount*>(waiter), TimeLeft(t)))
    return false;
  return waiter->Wait(KernelTimeout::Never());  // It takes the post.
}

}  // namespace slipstream::node
