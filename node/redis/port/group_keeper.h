// GroupKeeper: the thread that runs a node's Group, and tells the connections what has changed. A
// node without a group has it too, as it publishes the changes of other groups.
#ifndef SLIPSTREAM_NODE_REDIS_PORT_GROUP_KEEPER_H_
#define SLIPSTREAM_NODE_REDIS_PORT_GROUP_KEEPER_H_

#include <functional>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "gossip/groups/group_news.h"
#include "node/redis/group/group.h"
#include "node/redis/group/sentinel_events.h"
#include "node/redis/port/connection.h"
#include "node/threads/steady_condition.h"

namespace slipstream::node::redis {

// Only Wake is thread-safe. It may be called for as long as the object lives.
class GroupKeeper {
 public:
  using ForEachConnection = std::function<void(const std::function<void(Connection&)>&)>;

  // Takes the first step, and starts the thread. `group` may be null. Both must outlive it.
  void Start(Group* group, const gossip::GroupNews* news, ForEachConnection for_each);
  void Wake() ABSL_LOCKS_EXCLUDED(mutex_);
  // Waits until the node has handed over, if it is active and has a standby. From then on no
  // connection is visited.
  void Resign() ABSL_LOCKS_EXCLUDED(mutex_);
  // Ends the thread.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  void Run() ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns how long the next step may wait.
  absl::Duration Step() ABSL_LOCKS_EXCLUDED(mutex_);

  // These belong to the thread.
  Group* group_ = nullptr;
  const gossip::GroupNews* news_ = nullptr;
  SentinelEvents events_;
  bool was_open_ = false;

  absl::Mutex mutex_;
  SteadyCondition changed_;
  ForEachConnection for_each_ ABSL_GUARDED_BY(mutex_);
  bool is_woken_ ABSL_GUARDED_BY(mutex_) = false;
  bool has_resigned_ ABSL_GUARDED_BY(mutex_) = false;
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_PORT_GROUP_KEEPER_H_
