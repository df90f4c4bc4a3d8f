#include "node/replica/push_gathering.h"

#include <algorithm>
#include <utility>

namespace slipstream::node {

// What gathers must not look like a backlog.
PushGathering::PushGathering(size_t queue_bytes_max)
    : bytes_max_(std::min(kBytesMax, queue_bytes_max / 4)) {}

bool PushGathering::OnQueued(const PushBatch& batch) {
  absl::MutexLock lock(&mutex_);
  const bool is_first = held_.batch_count++ == 0;
  if (is_first) held_.after = batch.after;
  held_.group_count += batch.groups.size();
  held_.bytes += batch.bytes;
  held_.has_gap |= batch.groups.empty();
  return is_first || IsUrgent();
}

bool PushGathering::OnAskedByPeer() {
  absl::MutexLock lock(&mutex_);
  is_asked_ = true;
  return held_.batch_count > 0;
}

void PushGathering::OnAwaited(base::Hlc hlc) {
  absl::MutexLock lock(&mutex_);
  awaited_ = std::max(awaited_, hlc);
}

bool PushGathering::Release(absl::Time now) {
  absl::MutexLock lock(&mutex_);
  if (std::exchange(is_asked_, false)) hurries_until_ = now + kHurryTime;
  if (held_.batch_count == 0) return false;
  if (held_.until == absl::InfiniteFuture()) {
    if (now > released_at_ + kSteadyPauseMax) steady_count_ = 0;
    held_.until = steady_count_ == kSteadyCount ? now + kTimeMax : now;
  }
  if (now < held_.until && now >= hurries_until_ && !IsUrgent()) return false;
  if (now > released_at_) steady_count_ = std::min(steady_count_ + 1, kSteadyCount);
  released_at_ = now;
  held_ = {};
  return true;
}

absl::Time PushGathering::next_release() const {
  absl::MutexLock lock(&mutex_);
  return held_.until;
}

bool PushGathering::IsUrgent() const {
  return held_.after < awaited_ || held_.has_gap || held_.group_count >= kGroupsMax ||
         held_.bytes >= bytes_max_;
}

}  // namespace slipstream::node
