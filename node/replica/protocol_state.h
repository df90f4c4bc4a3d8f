// ProtocolState: what the conversations of one replica share. The objects of gossip/ decide; the
// conversations tell them what peers have said, and make the calls that they ask for.
#ifndef SLIPSTREAM_NODE_REPLICA_PROTOCOL_STATE_H_
#define SLIPSTREAM_NODE_REPLICA_PROTOCOL_STATE_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <map>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "base/random.h"
#include "gossip/gossip.h"
#include "gossip/marks/arrival.h"
#include "gossip/marks/catch_up_plan.h"
#include "gossip/marks/debt.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/round.h"
#include "gossip/marks/waits.h"
#include "gossip/marks/window.h"
#include "gossip/members/address_book.h"
#include "gossip/members/change.h"
#include "gossip/members/epoch.h"
#include "gossip/members/phase.h"
#include "gossip/members/steward.h"
#include "gossip/members/succession.h"
#include "gossip/newcomers.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/clock/own_clock.h"
#include "node/files/members_file.h"
#include "node/repair/repair.h"
#include "node/replica/calls.h"
#include "node/replica/cluster_view.h"
#include "node/replica/replica_types.h"
#include "node/store/replica_store.h"
#include "node/store/scope.h"

namespace slipstream::node {

// The limit on callers for which other threads keep data for the protocol path. No cluster has that
// many members.
inline constexpr size_t kCallersMax = 256;

// Not thread-safe but for the members that say so; owned by ReplicaProtocol.
struct ProtocolState {
  const gossip::PeerTable& members() const { return gossiper.members(); }
  absl::Duration interval() const { return gossiper.interval(); }
  // The unit of the pauses between repairs. Clients may wait for a repair, so the pauses do not
  // grow with a long gossip interval.
  absl::Duration repair_interval() const { return std::min(interval(), absl::Seconds(1)); }
  Scope scope() const {
    return {.cluster_id = epoch.cluster_id, .epoch = epoch.number, .tag = epoch.tag};
  }
  // Like scope(), for a repair that takes records at or below the floor.
  Scope FillScope() const {
    return {.cluster_id = epoch.cluster_id,
            .epoch = epoch.number,
            .tag = epoch.tag,
            .floor = own.floor.hlc};
  }
  // Returns the route of a call that moves or compares records. `node_id` is a member's.
  Route RouteTo(gossip::NodeId node_id, storage::Lsn release_lsn, const Scope& scope) const {
    Route route = node::RouteTo(*members().Find(node_id), options.call_timeout, release_lsn);
    route.scope = scope;
    return route;
  }
  Route BulkRouteTo(gossip::NodeId node_id, storage::Lsn release_lsn, const Scope& scope) const {
    Route route = RouteTo(node_id, release_lsn, scope);
    route.is_bulk = true;
    return route;
  }
  // Returns what this node knows now, without the applicants, `wants_epoch` and `wants_to_lead`.
  gossip::Outlook outlook() const {
    return {.epoch = epoch,
            .peer_marks = peer_marks,
            .book = book,
            .outsiders = outsiders,
            .own = {.endpoint = own_endpoint,
                    .summary = {.node_id = store.engine().node_id(),
                                .actor = store.engine().actor(),
                                .name = options.name,
                                .cluster_name = cluster_name,
                                .machine = options.machine},
                    .progress = own}};
  }

  // Thread-safe.
  ReplicaStore& store;
  const ReplicaOptions options;
  LatestView view = {};
  std::atomic<bool> is_tick_due = false;  // Another thread has left something to do.
  std::atomic<uint64_t> busy_step = 0;    // As in Heartbeat.
  RepairTotals repair_totals = {};
  OwnClock clock{options.clock_skew_max, &store.clock_trust()};
  // Writes a record anew unless its key has changed, as Replica::Transact.
  absl::AnyInvocable<absl::Status(const storage::Record&, absl::Time)> rewrite;

  base::Random& rng;
  const std::string cluster_name = store.engine().cluster_name();
  gossip::Epoch epoch = store.members().file().epoch;
  gossip::Phase phase = gossip::Phase::kAlone;  // Only Seating sets it.
  gossip::EpochProgress own = {};
  bool wants_to_lead = false;  // As in Outlook.
  // This node's address, as far as it knows; empty before it listens.
  std::string own_endpoint = {};
  std::map<std::string, gossip::Candidate> outsiders = {};  // As in Outlook.
  Calls calls = {};
  gossip::Gossip gossiper{
      {}, {.interval = options.gossip_interval, .audits_max = options.audits_max}, &rng};
  gossip::AddressBook book{store.engine().node_id(), &epoch, &gossiper.members(),
                           store.members().file().aliases, options.join};
  gossip::Newcomers newcomers{&gossiper};
  gossip::PeerMarks peer_marks{store.engine().node_id(), &gossiper.members(), &store.ledger(),
                               store.keeper().others()};
  gossip::Round round{&peer_marks, &store.ledger()};
  gossip::CatchUpPlan plan{store.engine().actor(), &peer_marks, &store.ledger(), &round};
  gossip::Window window = {};
  gossip::Succession succession{&epoch};
  gossip::Waits waits{store.engine().actor(), &peer_marks, &store.ledger(), &window,
                      options.clock_skew_max};
  gossip::Debt debt{&peer_marks, &store.ledger()};
  gossip::Arrival arrival{store.engine().actor(), &peer_marks, &store.ledger(), &round, &debt};
  BulkCopy bulk_copy = {};
  // When a peer last appeared; at first, when this node started.
  absl::Time last_meeting = absl::InfiniteFuture();
  bool has_changed = true;  // Something has changed since the last review.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_PROTOCOL_STATE_H_
