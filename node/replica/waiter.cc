#include "node/replica/waiter.h"

#include <memory>
#include <utility>

#include "gossip/marks/level.h"
#include "node/replica/cluster_view.h"

namespace slipstream::node {

void Waiter::Tick(absl::Time now) {
  absl::MutexLock lock(&mutex_);
  for (gossip::Wait& wait : new_waits_) {
    pusher_.Hurry(wait.token, now);
    state_.waits.Add(std::move(wait), now);
  }
  new_waits_.clear();
  if (timeout_max_ == absl::InfiniteDuration()) return;
  pusher_.StopGathering();
  end_ = now + timeout_max_ + 2 * state_.view.Get()->round_trip_max;
  state_.waits.EndBy(end_);
}

void Waiter::Advance(absl::Time now, gossip::Answers& answers) {
  const size_t count_before = state_.waits.size();
  if (count_before == 0) return;
  const std::shared_ptr<const ClusterView> view = state_.view.Get();
  using Clock = gossip::Waits::Clock;
  const bool is_awaited = state_.clock.is_awaited();
  const bool is_wrong = state_.clock.trust() == gossip::ClockStanding::Trust::kWrong;
  state_.waits.set_clock(is_awaited ? Clock::kAwaited : is_wrong ? Clock::kWrong : Clock::kUsable);
  state_.waits.set_debt(view->debt);
  state_.waits.Settle(
      now, [&view](gossip::Level level) { return view->Check(level); }, answers);
  wait_count_ -= count_before - state_.waits.size();
}

void Waiter::Await(gossip::Wait wait) {
  absl::MutexLock lock(&mutex_);
  new_waits_.push_back(std::move(wait));
  ++wait_count_;
  state_.is_tick_due = true;
}

void Waiter::LimitWaits(absl::Duration timeout) {
  absl::MutexLock lock(&mutex_);
  timeout_max_ = timeout;
  state_.is_tick_due = true;
}

}  // namespace slipstream::node
