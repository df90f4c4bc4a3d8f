// RootExchange: the conversation in which two nodes send each other their Merkle roots. It also
// detects failures, carries a Heartbeat, and measures clock skew. Gossip says when one is due.
#ifndef SLIPSTREAM_NODE_REPLICA_ROOT_EXCHANGE_H_
#define SLIPSTREAM_NODE_REPLICA_ROOT_EXCHANGE_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/messages/peer_messages.h"
#include "node/replica/calls.h"
#include "node/replica/contact_keeper.h"
#include "node/replica/epoch_exchange.h"
#include "node/replica/heartbeat_exchange.h"
#include "node/replica/member_changer.h"
#include "node/replica/protocol_state.h"
#include "node/replica/pusher.h"
#include "node/replica/repairer.h"
#include "node/store/root_keeper.h"

namespace slipstream::node {

// Not thread-safe except where noted; owned by ReplicaProtocol.
class RootExchange {
 public:
  // The parts that are told the result of an exchange. All must outlive this object.
  struct Listeners {
    absl::AnyInvocable<void()> on_members_changed;
    const Pusher* pusher = nullptr;
    HeartbeatExchange* heartbeats = nullptr;
    Repairer* repairer = nullptr;
    const ContactKeeper* contacts = nullptr;
    EpochExchange* epochs = nullptr;
    MemberChanger* changer = nullptr;
  };
  RootExchange(ProtocolState* state, Listeners listeners)
      : state_(*state), listeners_(std::move(listeners)) {}

  // Takes up what other nodes have told, and begins the exchanges that are due.
  void Tick(absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Time next_tick() const;
  void OnMembersChanged();
  // Makes the exchanges due if the clocks are to be compared anew.
  void FollowClock(absl::Time now);
  // Says where this node listens, for peers that do not know it.
  void NoteListening(std::string endpoint) { listen_endpoint_ = std::move(endpoint); }
  // Returns the contact endpoint that leads to this node, or else its listening address.
  const std::string& OwnEndpoint() const;

  // The rest is thread-safe.

  // These return this node's summary and heartbeat, without `clock_ms`. Gossip makes do with the
  // published root. A client gets a current one if `effort` is enough, and may wait for the disk.
  ExchangeRootsResponse DescribeForGossip() const;
  ExchangeRootsResponse DescribeForClient(const RootKeeper::Work& effort) const;
  // Another node asks for an exchange when the wall clock shows `wall`.
  ExchangeRootsResponse Answer(const ExchangeRootsRequest& request, absl::Time wall)
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Changes the interval from the next Tick on.
  void SetInterval(absl::Duration interval) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  ExchangeRootsResponse Describe(absl::FunctionRef<absl::optional<base::Digest>()> find_root) const;
  void NoteLoad(absl::Time now);
  void CompareClocks(const std::string& endpoint, const Reply<ExchangeRootsResponse>& reply,
                     uint64_t clock_era, absl::Duration took);
  void HurryReachable(absl::Time now);
  bool IsLoaded(const gossip::Member& member, const NodeSummary& own) const;
  absl::Duration UsualTimeout(const gossip::Member& member) const;
  void OnHeard(const ExchangeRootsRequest& request, const NodeSummary& own, absl::Time now);
  void Send(const gossip::Member& member, const NodeSummary& own, absl::Time now);
  void OnAnswered(const gossip::Member& member, const Reply<ExchangeRootsResponse>& reply);
  void OnFailed(const gossip::Member& member, const Reply<ExchangeRootsResponse>& reply,
                absl::Duration took);

  ProtocolState& state_;
  Listeners listeners_;
  // By endpoint, as an exchange is how its node is found out.
  std::map<std::string, Conversation> conversations_;
  uint64_t clock_era_ = 0;  // The last one for which the exchanges were hurried.
  std::string listen_endpoint_;
  absl::Time load_noted_at_ = absl::InfinitePast();
  absl::Time busy_until_ = absl::InfinitePast();
  uint64_t noted_change_count_ = 0;  // The tree's count of changes at `load_noted_at_`.
  // From this count of the tree's changes on, the node is busy.
  uint64_t busy_change_count_ = UINT64_MAX;

  absl::Mutex mutex_;
  // The latest request of each caller since the last Tick.
  std::map<gossip::NodeId, ExchangeRootsRequest> heard_ ABSL_GUARDED_BY(mutex_);
  absl::optional<absl::Duration> next_interval_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_ROOT_EXCHANGE_H_
