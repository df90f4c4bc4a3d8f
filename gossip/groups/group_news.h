// GroupNews: the latest standing of each member of a Redis group, as one node knows them. Every
// node keeps this and passes it on, also one that has no Redis port.
#ifndef SLIPSTREAM_GOSSIP_GROUPS_GROUP_NEWS_H_
#define SLIPSTREAM_GOSSIP_GROUPS_GROUP_NEWS_H_

#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "gossip/groups/group_standing.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {

// Thread-safe. Each `now` is of a steady clock that counts a suspend too.
class GroupNews {
 public:
  // A member that has been silent for so long is forgotten.
  static constexpr absl::Duration kMemory = absl::Hours(1);

  // `listener` is called without a lock whenever Take has learned something. It is set before the
  // first Take.
  void set_listener(std::function<void()> listener) { listener_ = std::move(listener); }

  // This node has a new standing. From now on it takes no other for its id.
  void Post(GroupStanding own, absl::Duration now) ABSL_LOCKS_EXCLUDED(mutex_);
  // Keeps those of `told` that are newer than what it has.
  void Take(absl::Span<const GroupStanding> told, absl::Duration now) ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns all by their node ids, with their present ages.
  std::vector<GroupStanding> List(absl::Duration now) const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Entry {
    GroupStanding standing;
    absl::Duration made_at;
  };

  bool Keep(const GroupStanding& told, absl::Duration now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  std::function<void()> listener_ = [] {};
  mutable absl::Mutex mutex_;
  NodeId self_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<NodeId, Entry> entries_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::gossip

#endif  // SLIPSTREAM_GOSSIP_GROUPS_GROUP_NEWS_H_
