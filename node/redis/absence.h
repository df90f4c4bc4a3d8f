// Absence: whether a node has missed writes while it was frozen or cut off, and still lacks them.
// Its standby has served the clients meanwhile, and must keep them until then.
//
// gossip::Arrival covers a node's start instead. That holds for all clients, and happens once, as
// after a partition every member is behind. An absence may come again and again, but counts only
// for Redis clients, and only while another port can serve them. Standing asks both.
#ifndef SLIPSTREAM_NODE_REDIS_ABSENCE_H_
#define SLIPSTREAM_NODE_REDIS_ABSENCE_H_

#include <memory>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/service/service.h"

namespace slipstream::node::redis {

bool ReachesMember(const ClusterView& cluster);
// Whether `member` is another node, in reach, with a Redis port and no condition that bars it.
bool OffersPort(const MemberState& member);
// Whether `member` could serve this node's Redis clients.
bool CanTakeOver(const MemberState& member);

// Thread-safe. `now` is of a steady clock.
class Absence {
 public:
  // To be called at least once a second. Returns whether the node is behind.
  bool Look(const Service& service, absl::Duration now) ABSL_LOCKS_EXCLUDED(mutex_);
  // The node takes writes of clients. So if it is cut off, it is the active one of its site.
  void NoteServing() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  class Missed;

  absl::Mutex mutex_;
  bool was_away_ ABSL_GUARDED_BY(mutex_) = false;
  absl::Duration looked_at_ ABSL_GUARDED_BY(mutex_) = absl::InfiniteDuration();
  // How long it has been without a standby, not counting while it was frozen.
  absl::Duration without_standby_ ABSL_GUARDED_BY(mutex_) = absl::InfiniteDuration();
  // Since when it reaches no member, and whether it has taken writes meanwhile.
  absl::optional<absl::Duration> alone_since_ ABSL_GUARDED_BY(mutex_);
  bool has_served_alone_ ABSL_GUARDED_BY(mutex_) = false;
  std::shared_ptr<Missed> missed_ ABSL_GUARDED_BY(mutex_);  // Its calls may outlive this object.
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_ABSENCE_H_
