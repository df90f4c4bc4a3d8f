#include "node/store/disk_watch.h"

#include <algorithm>
#include <utility>

namespace slipstream::node {

DiskWatch::Operation::Operation(DiskWatch* watch) : watch_(*watch) {
  absl::MutexLock lock(&watch_.mutex_);
  begin_ = watch_.begins_.emplace_back(watch_.now_);
}

DiskWatch::Operation::~Operation() {
  absl::MutexLock lock(&watch_.mutex_);
  watch_.begins_.erase(std::find(watch_.begins_.begin(), watch_.begins_.end(), begin_));
}

gossip::DiskState DiskWatch::Look(Space space) {
  absl::MutexLock lock(&mutex_);
  now_ += kPeriod;
  ++silent_look_count_;
  ++viewless_look_count_;
  const absl::Duration age = begins_.empty() ? absl::ZeroDuration() : now_ - begins_.front();
  if (age > kSlowTime) {
    slow_sum_ += std::min(age, now_ - slow_at_);
    slow_at_ = now_;
  } else if (now_ - slow_at_ >= kCalmTime) {
    slow_sum_ = absl::ZeroDuration();
  }
  if (age >= kHangTime) return state_ = gossip::DiskState::kHanging;
  if (slow_sum_ >= kSlowSum) return state_ = gossip::DiskState::kSlow;
  return state_ = space == Space::kNone ? gossip::DiskState::kFull : gossip::DiskState::kSound;
}

void DiskWatch::NoteTroubles(const gossip::Troubles& troubles, absl::Status error) {
  absl::MutexLock lock(&mutex_);
  troubles_ = troubles;
  troubles_.has_disk_errors = !error.ok();
  error_ = std::move(error);
}

gossip::Troubles DiskWatch::troubles() const {
  absl::MutexLock lock(&mutex_);
  return troubles_;
}

absl::Status DiskWatch::error() const {
  absl::MutexLock lock(&mutex_);
  return error_;
}

}  // namespace slipstream::node
