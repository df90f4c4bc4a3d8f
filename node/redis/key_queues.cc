#include "node/redis/key_queues.h"

#include <utility>

namespace slipstream::node::redis {

void KeyQueues::Enter(absl::Span<const std::string> keys, absl::AnyInvocable<void()> begin) {
  const auto waiter = std::make_shared<Waiter>(Waiter{std::move(begin)});
  for (const std::string& key : keys) {
    const auto [queue, is_first] = queues_.try_emplace(key);
    if (is_first) continue;
    queue->second.push_back(waiter);
    ++waiter->lacking_count;
  }
  if (waiter->lacking_count == 0) waiter->begin();
}

void KeyQueues::Leave(absl::Span<const std::string> keys) {
  for (const std::string& key : keys) {
    const auto queue = queues_.find(key);
    if (queue->second.empty()) {
      queues_.erase(queue);
      continue;
    }
    const std::shared_ptr<Waiter> next = std::move(queue->second.front());
    queue->second.pop_front();
    if (--next->lacking_count == 0) next->begin();
  }
}

}  // namespace slipstream::node::redis
