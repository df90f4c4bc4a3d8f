#include "node/redis/key_queues.h"

#include <utility>
#include <vector>

namespace slipstream::node::redis {

bool KeyQueues::IsTaken(absl::string_view key) const {
  absl::MutexLock lock(&mutex_);
  return !queues_.empty() && queues_.contains(key);
}

void KeyQueues::Enter(absl::Span<const std::string> keys, absl::AnyInvocable<void()> begin) {
  const auto waiter = std::make_shared<Waiter>(Waiter{std::move(begin)});
  absl::ReleasableMutexLock lock(&mutex_);
  for (const std::string& key : keys) {
    const auto [queue, is_first] = queues_.try_emplace(key);
    if (is_first) continue;
    queue->second.push_back(waiter);
    ++waiter->lacking_count;
  }
  if (waiter->lacking_count > 0) return;
  lock.Release();
  waiter->begin();
}

void KeyQueues::Leave(absl::Span<const std::string> keys) {
  std::vector<std::shared_ptr<Waiter>> due;
  absl::ReleasableMutexLock lock(&mutex_);
  for (const std::string& key : keys) {
    const auto queue = queues_.find(key);
    if (queue->second.empty()) {
      queues_.erase(queue);
      continue;
    }
    const std::shared_ptr<Waiter> next = std::move(queue->second.front());
    queue->second.pop_front();
    if (--next->lacking_count == 0) due.push_back(next);
  }
  lock.Release();
  for (const std::shared_ptr<Waiter>& waiter : due) waiter->begin();
}

}  // namespace slipstream::node::redis
