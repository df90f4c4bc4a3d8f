#include "node/threads/stall_watch.h"

#include <utility>

#include "absl/status/status.h"

namespace slipstream::node {

void StallWatch::Beat(absl::Duration now) {
  const int64_t now_ms = absl::ToInt64Milliseconds(now);
  const int64_t before_ms = beat_at_ms_;
  if (before_ms != kNever && absl::Milliseconds(now_ms - before_ms) > kStallMin)
    woke_at_ms_ = now_ms;
  // After that, so that nobody sees a moment without the stall.
  beat_at_ms_ = now_ms;
  if (TimeAwake(now) >= Host::kWakingTime) Release();
}

void StallWatch::Stop() {
  woke_at_ms_ = beat_at_ms_ = kNever;
  Release();
}

absl::Duration StallWatch::TimeAwake(absl::Duration now) const {
  const int64_t now_ms = absl::ToInt64Milliseconds(now);
  const int64_t beat_at_ms = beat_at_ms_;
  if (beat_at_ms == kNever) return absl::InfiniteDuration();
  if (absl::Milliseconds(now_ms - beat_at_ms) > kStallMin) return absl::ZeroDuration();
  const int64_t woke_at_ms = woke_at_ms_;
  return woke_at_ms == kNever ? absl::InfiniteDuration() : absl::Milliseconds(now_ms - woke_at_ms);
}

void StallWatch::RunWhenAwake(Then then) {
  {
    absl::MutexLock lock(&mutex_);
    if (beat_at_ms_ != kNever) return waiting_.push_back(std::move(then));
  }
  then(absl::OkStatus());
}

void StallWatch::Release() {
  std::vector<Then> waiting;
  {
    absl::MutexLock lock(&mutex_);
    waiting.swap(waiting_);
  }
  for (Then& then : waiting) then(absl::OkStatus());
}

}  // namespace slipstream::node
