#include "node/redis/port/connection_memory.h"

#include <algorithm>
#include <utility>

namespace slipstream::node::redis {

void ConnectionMemory::Add(int64_t id, std::function<void()> evict) {
  absl::MutexLock lock(&mutex_);
  accounts_[id].evict = std::move(evict);
}

void ConnectionMemory::Remove(int64_t id) {
  absl::MutexLock lock(&mutex_);
  if (const auto account = accounts_.extract(id)) bytes_ -= account.mapped().bytes;
}

void ConnectionMemory::Set(int64_t id, size_t bytes) {
  absl::MutexLock lock(&mutex_);
  const auto account = accounts_.find(id);
  if (account != accounts_.end()) bytes_ += bytes - std::exchange(account->second.bytes, bytes);
}

void ConnectionMemory::ShedTo(size_t bytes_max) {
  const auto holds_less = [](const auto& one, const auto& other) {
    return one.second.bytes < other.second.bytes;
  };
  while (true) {
    absl::ReleasableMutexLock lock(&mutex_);
    if (bytes_ <= bytes_max) return;
    const auto largest =
        accounts_.extract(std::max_element(accounts_.begin(), accounts_.end(), holds_less));
    bytes_ -= largest.mapped().bytes;
    lock.Release();
    largest.mapped().evict();
  }
}

}  // namespace slipstream::node::redis
