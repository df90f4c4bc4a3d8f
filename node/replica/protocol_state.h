// ProtocolState: what the conversations of one replica share. The objects of gossip/ decide; the
// conversations tell them what peers have said, and make the calls that they ask for.
#ifndef SLIPSTREAM_NODE_REPLICA_PROTOCOL_STATE_H_
#define SLIPSTREAM_NODE_REPLICA_PROTOCOL_STATE_H_

#include <atomic>
#include <cstddef>

#include "absl/time/time.h"
#include "base/random.h"
#include "gossip/gossip.h"
#include "gossip/marks/arrival.h"
#include "gossip/marks/catch_up_plan.h"
#include "gossip/marks/roster.h"
#include "gossip/marks/round.h"
#include "gossip/marks/waits.h"
#include "gossip/members.h"
#include "gossip/newcomers.h"
#include "node/replica/calls.h"
#include "node/replica/cluster_view.h"
#include "node/replica/replica_types.h"
#include "node/store/replica_store.h"

namespace slipstream::node {

// Nodes of which other threads keep something for the protocol path; more are not members.
inline constexpr size_t kCallersMax = 256;

// Not thread-safe but for the members that say so; owned by ReplicaProtocol.
struct ProtocolState {
  const gossip::Members& members() const { return gossiper.members(); }
  absl::Duration interval() const { return gossiper.interval(); }

  // Thread-safe.
  ReplicaStore& store;
  const ReplicaOptions options;
  LatestView view = {};
  std::atomic<bool> is_tick_due = false;  // Another thread has left something to do.

  base::Random& rng;
  Calls calls = {};
  gossip::Gossip gossiper{
      {}, {.interval = options.gossip_interval, .audits_max = options.audits_max}, &rng};
  gossip::Newcomers newcomers{&gossiper};
  gossip::Roster roster{store.engine().node_id(), &gossiper.members(), &store.ledger(),
                        store.keeper().others()};
  gossip::Round round{&roster, &store.ledger()};
  gossip::CatchUpPlan plan{&roster, &store.ledger(), &round};
  gossip::Waits waits{store.engine().actor(), &roster, &store.ledger()};
  gossip::Arrival arrival{store.engine().actor(), &roster, &store.ledger(), &round};
  absl::Time last_meeting = absl::InfiniteFuture();  // When a node last came, this one at first.
  bool has_changed = true;                           // Since the rules were last reviewed.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_PROTOCOL_STATE_H_
