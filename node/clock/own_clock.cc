#include "node/clock/own_clock.h"

#include <cstdlib>
#include <utility>

namespace slipstream::node {
namespace {

// The clocks are not read at the same instant.
constexpr int64_t kReadingErrorMs = 1000;

}  // namespace

bool OwnClock::Observe(absl::Time wall, absl::Duration steady,
                       absl::FunctionRef<absl::Duration()> time_suspended) {
  const int64_t offset_ms = absl::ToUnixMillis(wall - steady);
  if (const int64_t known_ms = offset_ms_;
      known_ms != kUnknown && std::abs(offset_ms - known_ms) <= kReadingErrorMs) {
    return false;
  }
  absl::MutexLock lock(&mutex_);
  const uint64_t era = standing_.era();
  const absl::Duration before = std::exchange(time_suspended_, time_suspended());
  if (offset_ms_ != kUnknown) {
    const absl::Duration slept = time_suspended_ - before;
    if (slept > absl::Milliseconds(kReadingErrorMs)) standing_.OnSuspend();
    standing_.OnStep(absl::Milliseconds(offset_ms - offset_ms_) - slept);
    Publish();
  }
  // Last, so that whoever finds the offset unchanged also finds the new standing.
  offset_ms_ = offset_ms;
  return standing_.era() != era;
}

void OwnClock::Change(absl::FunctionRef<void(gossip::ClockStanding&)> change) {
  absl::MutexLock lock(&mutex_);
  change(standing_);
  Publish();
}

absl::optional<absl::Duration> OwnClock::AheadOf(const std::string& endpoint) const {
  absl::MutexLock lock(&mutex_);
  return standing_.AheadOf(endpoint);
}

void OwnClock::set_has_peers(bool has_peers) {
  absl::MutexLock lock(&mutex_);
  has_peers_ = has_peers;
  Publish();
}

void OwnClock::Publish() {
  // A call that finds the wait over must also find the verdict, so the wait ends last.
  if (standing_.is_awaited()) is_awaited_ = true;
  trust_ = standing_.trust();
  error_ms_ = absl::ToInt64Milliseconds(standing_.error());
  era_ = standing_.era();
  reads_.set_standing(
      {.is_disputed = trust_ == gossip::ClockStanding::Trust::kWrong, .has_peers = has_peers_});
  is_awaited_ = standing_.is_awaited();
}

}  // namespace slipstream::node
