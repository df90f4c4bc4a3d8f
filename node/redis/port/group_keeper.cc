#include "node/redis/port/group_keeper.h"

#include <utility>
#include <vector>

#include "node/threads/real_clock.h"

namespace slipstream::node::redis {

void GroupKeeper::Start(Group* group, const gossip::GroupNews* news, ForEachConnection for_each) {
  group_ = group;
  news_ = news;
  {
    absl::MutexLock lock(&mutex_);
    for_each_ = std::move(for_each);
  }
  // So a node without peers is active before its first client comes.
  Step();
  thread_ = std::thread(&GroupKeeper::Run, this);
}

void GroupKeeper::Wake() {
  absl::MutexLock lock(&mutex_);
  is_woken_ = true;
  changed_.Notify();
}

void GroupKeeper::Resign() {
  const auto note_resigned = [this] {
    absl::MutexLock lock(&mutex_);
    has_resigned_ = is_woken_ = true;
    changed_.Notify();
  };
  if (group_ != nullptr) group_->Resign();
  group_ == nullptr || !group_->is_active() ? note_resigned() : group_->WhenSettled(note_resigned);
  absl::MutexLock lock(&mutex_);
  const auto has_told_all = [this]() ABSL_SHARED_LOCKS_REQUIRED(mutex_) { return !for_each_; };
  mutex_.Await(absl::Condition(&has_told_all));
}

void GroupKeeper::Stop() {
  {
    absl::MutexLock lock(&mutex_);
    stopping_ = is_woken_ = true;
    changed_.Notify();
  }
  thread_.join();
  if (group_ != nullptr) group_->Close();
}

void GroupKeeper::Run() {
  while (true) {
    const absl::Duration pause = Step();
    absl::MutexLock lock(&mutex_);
    changed_.Await(&mutex_, absl::Condition(&is_woken_), pause);
    if (stopping_) return;
    is_woken_ = false;
  }
}

absl::Duration GroupKeeper::Step() {
  const absl::Duration pause = group_ == nullptr ? absl::InfiniteDuration() : group_->Tick();
  const gossip::Door door = group_ == nullptr ? gossip::Door::kOpen : group_->door();
  const std::vector<SentinelEvent> events = events_.Look(news_->List(Uptime()));
  absl::MutexLock lock(&mutex_);
  if (!for_each_) return pause;
  for (const SentinelEvent& event : events)
    for_each_([event](Connection& connection) { connection.Publish(event); });
  if (door != gossip::Door::kHolding && std::exchange(was_open_, door == gossip::Door::kOpen) &&
      !was_open_)
    for_each_(&Connection::DrainIfNeedsActiveNode);
  if (has_resigned_) for_each_ = nullptr;
  return pause;
}

}  // namespace slipstream::node::redis
