#include "tests/bench/cluster/await.h"

#include <poll.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

namespace slipstream::bench {

absl::Status Await(absl::string_view what, absl::FunctionRef<bool()> is_so) {
  constexpr absl::Duration kWaitMax = absl::Minutes(2);
  const absl::Time start = absl::Now();
  while (!is_so()) {
    const absl::Duration passed = absl::Now() - start;
    if (passed > kWaitMax)
      return absl::DeadlineExceededError(absl::StrCat("waited in vain for ", what));
    StandBy(std::max(absl::Milliseconds(1), passed / 50));
  }
  return absl::OkStatus();
}

void StandBy(absl::Duration duration) {
  poll(nullptr, 0, static_cast<int>(absl::ToInt64Milliseconds(duration)));
}

}  // namespace slipstream::bench
