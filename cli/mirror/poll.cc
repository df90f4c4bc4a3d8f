#include "cli/mirror/poll.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "cli/terminal/duration.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

constexpr absl::Duration kMirrorPollPeriod = absl::Milliseconds(100);

}  // namespace

absl::Status Poll(absl::Duration deadline, const Session& session,
                  absl::FunctionRef<absl::Status()> look) {
  while (true) {
    const absl::Duration begin = node::SteadyNow();
    const absl::Status status = look();
    if (!absl::IsUnavailable(status) && !absl::IsDeadlineExceeded(status)) return status;
    // A look may have cost the hub a whole digest.
    const absl::Duration pause =
        std::clamp(node::SteadyNow() - begin, kMirrorPollPeriod, absl::Seconds(1));
    if (node::SteadyNow() + pause >= deadline) {
      return absl::DeadlineExceededError(absl::StrCat(
          "timed out after ", DescribeDuration(session.timeout), ": ", status.message()));
    }
    absl::SleepFor(pause);
  }
}

}  // namespace slipstream::cli
