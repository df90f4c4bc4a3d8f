// Pusher: the conversation in which a node hands its new writes to each member that it reaches.
//
// A push is best effort, and no hinted handoff: nothing is kept for a member that is away, which
// catches up when it is back. Each record that was queued for a member is counted once, as pushed
// or as dropped.
#ifndef SLIPSTREAM_NODE_REPLICA_PUSHER_H_
#define SLIPSTREAM_NODE_REPLICA_PUSHER_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "gossip/backpressure.h"
#include "gossip/marks/token.h"
#include "gossip/node_summary.h"
#include "node/messages/peer_messages.h"
#include "node/replica/calls.h"
#include "node/replica/heartbeat_exchange.h"
#include "node/replica/protocol_state.h"
#include "node/replica/push_gathering.h"
#include "node/replica/push_queue.h"
#include "node/replica/replica_types.h"
#include "node/store/write_order.h"

namespace slipstream::node {

// Not thread-safe except where noted; owned by ReplicaProtocol.
class Pusher {
 public:
  // Both must outlive this object.
  Pusher(ProtocolState* state, HeartbeatExchange* heartbeats);

  // Sends what is due, tells members of writes that they will not get, and finds out whether
  // writers should wait.
  void Advance(absl::Time now);
  absl::Time next_tick() const { return next_tick_; }
  // Whether writes are due, and wait for the answer to an earlier push.
  bool has_backlog() const;
  // A call waits for the writes of `token`. They gather no longer, here or at their members.
  void Hurry(const gossip::Token& token, absl::Time now);
  // For a node that is about to stop.
  void StopGathering() { gathering_.Stop(); }
  void OnMembersChanged() ABSL_LOCKS_EXCLUDED(queues_mutex_, mutex_);
  // What is queued and in flight, about.
  uint64_t memory_bytes() const;
  // Returns how many records that member has yet to answer for.
  uint64_t CountUnderWay(gossip::NodeId node_id) const;
  // Returns how many bytes wait for that member if its backlog is long; else 0.
  uint64_t LongBacklogBytes(gossip::NodeId node_id) const;

  // The rest is thread-safe.

  // Whether any member takes pushes: if not, there is no need to make a batch.
  bool is_wanted() const { return is_wanted_.load(); }
  // Whether writers should wait for some voter, according to Backpressure.
  bool outruns_peers() const { return outruns_peers_.load(std::memory_order_relaxed); }
  // Queues `batch` for every member that takes pushes.
  void Push(const std::shared_ptr<const PushBatch>& batch) ABSL_LOCKS_EXCLUDED(queues_mutex_);
  // A peer has asked for this node's standing, as it does when a call waits there.
  void OnAsked();
  // This node has answered a push of `caller`.
  void OnReceived(gossip::NodeId caller, const PushRecordsResponse& response)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns how many records this node held back, the last time that it held back any of `caller`.
  uint64_t CountHeldBack(gossip::NodeId caller) const ABSL_LOCKS_EXCLUDED(mutex_);
  PushStats stats() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Link {
    explicit Link(ProtocolState& state)
        : conversation(&state.calls),
          hurrying(&state.calls),
          queue(state.options.push_queue_bytes_max, state.options.message_bytes_max) {}
    Conversation conversation;
    Conversation hurrying;  // Asks the member for the writes that gather there.
    absl::Time hurried_at = absl::InfinitePast();
    PushQueue queue;
    bool is_due = false;  // The queue has writes that gather no longer.
    gossip::Backpressure pressure;
    uint64_t record_count = 0;                 // The records in flight.
    size_t bytes = 0;                          // Their size.
    std::map<base::Hlc, base::Hlc> stretches;  // Of those pushes: `after` by `through`.
    base::Hlc sent_through = 0;
  };

  bool IsPushing(gossip::NodeId node_id, base::Hlc hlc) const;
  void ChooseForm();
  bool MaySend(const Link& link) const;
  void Send(gossip::NodeId node_id, Link& link, PushLoad load);
  void OnReply(gossip::NodeId node_id, uint64_t record_count,
               const Reply<PushRecordsResponse>& reply) ABSL_LOCKS_EXCLUDED(mutex_);
  void CountDropped(uint64_t record_count) ABSL_LOCKS_EXCLUDED(mutex_);

  ProtocolState& state_;
  HeartbeatExchange& heartbeats_;
  PushGathering gathering_;
  std::map<gossip::NodeId, Link> links_;
  absl::Time next_tick_ = absl::InfiniteFuture();
  bool pushes_stored_ = false;
  std::atomic<bool> outruns_peers_ = false;

  // Writers hold it shared while they queue, so that no queue goes away under them.
  absl::Mutex queues_mutex_;
  std::vector<PushQueue*> queues_ ABSL_GUARDED_BY(queues_mutex_);  // The open ones of `links_`.
  std::atomic<bool> is_wanted_ = false;

  mutable absl::Mutex mutex_;
  std::map<gossip::NodeId, uint64_t> held_back_counts_ ABSL_GUARDED_BY(mutex_);
  PushStats stats_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_PUSHER_H_
