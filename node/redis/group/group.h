// Group: a node as a member of a Redis group. It gives the election what that needs of the node,
// carries its standing to the other members, and lets the clients' turns in. It has no thread and
// reads no clock. The rules: docs/internals/redis_groups.md.
#ifndef SLIPSTREAM_NODE_REDIS_GROUP_GROUP_H_
#define SLIPSTREAM_NODE_REDIS_GROUP_GROUP_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/condition.h"
#include "gossip/groups/election.h"
#include "gossip/groups/group_news.h"
#include "gossip/marks/debt.h"
#include "node/messages/peer_messages.h"
#include "node/replica/cluster_view.h"
#include "node/service/service.h"

namespace slipstream::node::redis {

// Thread-safe, but Tick has one caller. It must live until the host has ended its calls and waits.
class Group {
 public:
  // All must outlive the group. The functions are called on any thread.
  struct Parts {
    const Service* service = nullptr;
    gossip::GroupNews* news = nullptr;
    std::function<absl::Duration()> now;  // As that of GroupNews.
    std::function<void()> wake;           // Has Tick called soon.
    std::function<std::vector<gossip::Condition>()> find_conditions;
    // Fills in the address and the settings of the port.
    std::function<void(gossip::GroupStanding&)> describe;
  };

  // How a turn of a client has found the node.
  struct Pass {
    gossip::Door door = gossip::Door::kOpen;
    uint64_t reign = 0;  // Not 0 if the door is open.
  };

  Group(std::string name, absl::Duration down_after, Parts parts);

  // Takes the steps that are due, and returns how long the next call may wait.
  absl::Duration Tick() ABSL_LOCKS_EXCLUDED(mutex_);

  // Each turn enters, and leaves when its replies are made.
  Pass Enter() ABSL_LOCKS_EXCLUDED(mutex_);
  void Leave(const Pass& pass) ABSL_LOCKS_EXCLUDED(mutex_);
  // As Election::Acknowledge, for the last write of a turn.
  bool Acknowledge(const Pass& pass, const base::Version& version) ABSL_LOCKS_EXCLUDED(mutex_);
  // Whether the reign of `pass` is over. It takes no lock.
  bool HasEnded(const Pass& pass) const { return pass.reign != 0 && pass.reign != reign_; }
  // Runs `then`, which must be short, when the door is no longer holding; at once if it is not.
  void WhenSettled(std::function<void()> then) ABSL_LOCKS_EXCLUDED(mutex_);

  // Asks the active node to hand over to the node `successor`, or to any if that is empty. Returns
  // at once. FAILED_PRECONDITION if there is no active node, or no such standby that is as able.
  absl::Status AskForHandover(absl::string_view successor) ABSL_LOCKS_EXCLUDED(mutex_);
  // As Election::Leave. Afterwards WhenSettled tells that the handover is over.
  void Resign() ABSL_LOCKS_EXCLUDED(mutex_);
  // No Tick follows, so nobody is held any more.
  void Close() ABSL_LOCKS_EXCLUDED(mutex_);

  const std::string& name() const { return name_; }
  gossip::Door door() const ABSL_LOCKS_EXCLUDED(mutex_);
  bool is_active() const ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Duration active_for() const ABSL_LOCKS_EXCLUDED(mutex_);  // As of the last Tick.
  // Whether it was active so lately that clients may not know better yet.
  bool was_active_lately() const ABSL_LOCKS_EXCLUDED(mutex_);
  absl::optional<gossip::Election::Rivalry> rivalry() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Link {
    absl::Duration silent_since = {};
    bool has_answered = false;
    absl::Duration called_at = -absl::InfiniteDuration();
    size_t call_count = 0;
    bool is_owed_news = false;
    gossip::MemberWrites marks = {};  // Of its last answer.
  };

  gossip::Election::Outlook LookAround(const ClusterView& cluster, absl::Duration now,
                                       std::vector<gossip::Condition> conditions)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  std::vector<PeerCall> PlanCalls(const ClusterView& cluster,
                                  const gossip::Election::Outlook& outlook, absl::Duration now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  // Of the active node: makes a debt of the writes that its clients may have made elsewhere.
  void OweOthers(const gossip::Election::Outlook& outlook, absl::Duration now)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Call(PeerCall call);
  void OnAnswer(const std::string& endpoint, const absl::StatusOr<PeerResponse>& response)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Has the replica fetch the writes of `token`.
  void Fetch(gossip::Token token, absl::Duration timeout);
  gossip::Door DoorAt(absl::Duration now) const ABSL_SHARED_LOCKS_REQUIRED(mutex_);

  const std::string name_;
  const Parts parts_;
  std::atomic<uint64_t> reign_ = 0;
  std::atomic<bool> is_fetching_ = false;

  mutable absl::Mutex mutex_;
  gossip::Election election_ ABSL_GUARDED_BY(mutex_);
  gossip::GroupStanding told_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, Link> links_ ABSL_GUARDED_BY(mutex_);  // By endpoint.
  // The last write of each mate that this reign has owed.
  std::map<gossip::NodeId, base::Version> owed_ ABSL_GUARDED_BY(mutex_);
  size_t turn_count_ ABSL_GUARDED_BY(mutex_) = 0;
  // One for each connection at most.
  std::vector<std::function<void()>> held_ ABSL_GUARDED_BY(mutex_);
  absl::Duration last_active_at_ ABSL_GUARDED_BY(mutex_) = -absl::InfiniteDuration();
  bool is_resigning_ ABSL_GUARDED_BY(mutex_) = false;  // Until the next Tick.
  bool is_closed_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_GROUP_GROUP_H_
