// KeyQueues: lets the updates of a key take turns at this node. Run together, all but one of them
// would meet a conflict: a slow one would never commit, and a serial one would pay two round trips.
#ifndef SLIPSTREAM_NODE_REDIS_KEY_QUEUES_H_
#define SLIPSTREAM_NODE_REDIS_KEY_QUEUES_H_

#include <cstddef>
#include <list>
#include <memory>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace slipstream::node::redis {

// Not thread-safe; owned by the port's thread.
class KeyQueues {
 public:
  bool is_taken(absl::string_view key) const { return !queues_.empty() && queues_.contains(key); }

  // Runs `begin` when all who came earlier for any of these keys have left; at once if there is
  // nobody. The keys must differ, and `begin` must not call Leave.
  void Enter(absl::Span<const std::string> keys, absl::AnyInvocable<void()> begin);
  void Leave(absl::Span<const std::string> keys);

 private:
  // It joins all its queues in one step, so no two can wait for each other.
  struct Waiter {
    absl::AnyInvocable<void()> begin;
    size_t lacking_count = 0;
  };

  absl::flat_hash_map<std::string, std::list<std::shared_ptr<Waiter>>> queues_;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_KEY_QUEUES_H_
