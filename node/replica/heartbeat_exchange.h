// HeartbeatExchange: the conversation in which members send each other heartbeats, with their marks
// and whether they count for a quorum. Each exchange of roots carries a heartbeat too; this class
// is for changes that should not wait that long.
//
// A node trusts only answers to its own calls. So a node with news asks its peers for their
// heartbeats and says that it has news, and they ask back. In a large cluster these calls are
// rate-limited, so that one call carries several changes.
#ifndef SLIPSTREAM_NODE_REPLICA_HEARTBEAT_EXCHANGE_H_
#define SLIPSTREAM_NODE_REPLICA_HEARTBEAT_EXCHANGE_H_

#include <map>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/token.h"
#include "gossip/members/fitness.h"
#include "gossip/node_summary.h"
#include "node/messages/peer_messages.h"
#include "node/replica/calls.h"
#include "node/replica/epoch_exchange.h"
#include "node/replica/protocol_state.h"

namespace slipstream::node {

// Not thread-safe except where noted; owned by ReplicaProtocol.
class HeartbeatExchange {
 public:
  // Both must outlive this object.
  HeartbeatExchange(ProtocolState* state, EpochExchange* epochs)
      : state_(*state), epochs_(*epochs) {}

  // Processes the requests that Answer has queued.
  void Tick() ABSL_LOCKS_EXCLUDED(mutex_);
  // Makes the calls that are due, among them those for clients that wait.
  void Advance(absl::Time now);
  absl::Time next_tick() const;
  void OnMembersChanged();

  // A member has answered the call `call_id` with `heartbeat`.
  void OnHeartbeat(gossip::NodeId node_id, CallId call_id, gossip::Heartbeat heartbeat,
                   const Moment& at);
  void OnPushed(gossip::NodeId node_id, const PushRecordsResponse& response, absl::Time wall);
  // Some own write up to now will not be pushed to that member.
  void OnGap(gossip::NodeId node_id);
  // Tells all present members that this node's heartbeat has changed.
  void TellAll();

  // The rest is thread-safe.

  // Returns this node's current heartbeat, with `heads`, which may have been read earlier.
  gossip::Heartbeat Own(gossip::Token heads) const;
  AskStandingResponse Answer(gossip::NodeId caller, const AskStandingRequest& request)
      ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Link {
    explicit Link(Calls* calls) : conversation(calls) {}
    Conversation conversation;
    absl::optional<AskStandingRequest> due;
    absl::Time not_before = absl::InfinitePast();
    base::Version missed = {};   // The end of a gap in the pushes; sent until a call succeeds.
    bool has_lost_news = false;  // A call with news has failed. The next one tells it.
    bool is_retry = false;       // The due call only repeats a failed one.
    gossip::Token sync_asked_at = {};  // The member's marks when it was last asked to sync.
    gossip::StuckCheck stuck = {};
  };

  // Makes a call due, and returns what it will say.
  AskStandingRequest& Ask(gossip::NodeId node_id);
  // Makes a call due if a failed one had something to tell. For when the member has answered.
  void Retry(gossip::NodeId node_id);
  // When the members are asked next for clients that wait.
  absl::Time NextForWaits() const;
  // Makes a call due to each voter whose copy counts for a waiting client once it is synced.
  void AskForSyncs(absl::Time now);
  void Send(gossip::NodeId node_id, Link& link, absl::Time now);

  ProtocolState& state_;
  EpochExchange& epochs_;
  std::map<gossip::NodeId, Link> links_;
  absl::Time asked_for_waits_at_ = absl::InfinitePast();
  absl::Time next_call_ = absl::InfiniteFuture();  // When the next rate-limited call is due.

  absl::Mutex mutex_;
  std::map<gossip::NodeId, AskStandingRequest> asked_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_HEARTBEAT_EXCHANGE_H_
