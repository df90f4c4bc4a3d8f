// Forwarder: the conversation in which a node hands serial calls to the leader. It holds them while
// there is none, and has this node elected if that is its turn.
//
// Calls that wait together travel in one message. A call is sent again only if it cannot have
// written: otherwise its outcome is unknown.

#ifndef SLIPSTREAM_NODE_REPLICA_FORWARDER_H_
#define SLIPSTREAM_NODE_REPLICA_FORWARDER_H_

#include <cstddef>
#include <list>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/marks/waits.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/messages/peer_messages.h"
#include "node/record/command.h"
#include "node/replica/calls.h"
#include "node/replica/cluster_view.h"
#include "node/replica/protocol_state.h"

namespace slipstream::node {

// Not thread-safe except where noted; owned by ReplicaProtocol.
class Forwarder {
 public:
  // `state` must outlive this object.
  explicit Forwarder(ProtocolState* state) : state_(*state) {}

  // Queues the new commands, and caps the deadline of every command at `end`.
  void Tick(absl::Time now, absl::Time end) ABSL_LOCKS_EXCLUDED(mutex_);
  // Sends, hands back or refuses the waiting commands, according to the ClusterView.
  void Advance(absl::Time now, gossip::Answers& answers);
  absl::Time next_tick() const { return next_tick_; }

  // Thread-safe. As Replica::Forward.
  void Forward(const Command* command, Forwarded done) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Pending {
    const Command* command = nullptr;
    Forwarded done;  // Null once it has ended; the command is gone then.
    absl::Time deadline = {};
    absl::Time not_before = absl::InfinitePast();
    absl::Status refusal = {};   // Why the last attempt failed.
    bool travels_alone = false;  // The command was refused, perhaps as it did not fit its batch.
  };
  struct Batch {
    Batch(Calls* calls, gossip::NodeId to, absl::Time now)
        : conversation(calls), to(to), sent_at(now) {}
    Conversation conversation;
    gossip::NodeId to;
    absl::Time sent_at;
    bool is_slow = false;
    std::vector<Pending> pending;
  };

  // Returns whether it has dealt with `pending`, which otherwise waits on.
  bool Dispatch(Pending& pending, const ClusterView& view, absl::Time now);
  // Whether `member` has been silent for longer than one that works would be.
  bool IsOverdue(const gossip::Member& member, absl::Time now) const;
  void SendWaiting(gossip::NodeId to, absl::Time now);
  void Send(std::list<Batch>::iterator batch, absl::Time now);
  void OnReply(Batch& batch, Reply<ForwardResponse> reply);
  // Abandons the commands in flight whose node has gone, or whose deadline has passed.
  void GiveUp(absl::Time now);
  // `pending` may have been run, and no answer will come.
  void Lose(Pending& pending, absl::string_view why, absl::Time now);
  void Retry(Pending& pending, absl::Status refusal, absl::Time now);
  void End(Pending& pending, absl::optional<absl::StatusOr<CommandResult>> outcome);

  ProtocolState& state_;
  std::list<Pending> waiting_;
  std::list<Batch> batches_;  // Under way.
  gossip::Answers answers_;
  absl::Time answered_at_ = absl::InfinitePast();  // When a batch was last answered.
  absl::Time next_tick_ = absl::InfiniteFuture();

  absl::Mutex mutex_;
  std::list<Pending> new_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_FORWARDER_H_
