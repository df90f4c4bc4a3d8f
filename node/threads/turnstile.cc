#include "node/threads/turnstile.h"

#include <utility>

namespace slipstream::node {

void Turnstile::Enter(size_t weight, absl::AnyInvocable<void()> begin) {
  absl::MutexLock lock(&mutex_);
  waiting_.push_back({weight, std::move(begin)});
  Admit();
}

void Turnstile::Leave(size_t weight) {
  absl::MutexLock lock(&mutex_);
  weight_ -= weight;
  Admit();
}

void Turnstile::Admit() {
  if (std::exchange(is_admitting_, true)) return;
  while (!waiting_.empty() && (weight_ == 0 || weight_ + waiting_.front().weight <= weight_max_)) {
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    weight_ += next.weight;
    mutex_.Unlock();
    next.begin();
    mutex_.Lock();
  }
  is_admitting_ = false;
}

}  // namespace slipstream::node
