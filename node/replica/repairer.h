// Repairer: begins and ends the repairs of one node, and knows how far it agrees with each member.
//
// It runs one catch-up at a time, from the member that CatchUpPlan names, and the audits that
// Gossip asks for. Each is a RepairRun, and all are counted as one thing.
#ifndef SLIPSTREAM_NODE_REPLICA_REPAIRER_H_
#define SLIPSTREAM_NODE_REPLICA_REPAIRER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/duration_histogram.h"
#include "gossip/agreement.h"
#include "gossip/gossip.h"
#include "gossip/marks/audit.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/members/pool.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "merkle/audit_parts.h"
#include "node/messages/peer_messages.h"
#include "node/repair/lister.h"
#include "node/repair/repair.h"
#include "node/replica/calls.h"
#include "node/replica/heartbeat_exchange.h"
#include "node/replica/merger.h"
#include "node/replica/protocol_state.h"
#include "node/replica/repair_run.h"
#include "node/replica/replica_types.h"
#include "node/replica/seating.h"
#include "storage/engine_stats.h"

namespace slipstream::node {

// Not thread-safe except where noted; owned by ReplicaProtocol.
class Repairer {
 public:
  // All must outlive this object.
  Repairer(ProtocolState* state, HeartbeatExchange* heartbeats, Seating* seating);

  // Takes each repair a step further.
  void Advance(const Moment& moment);
  absl::Time next_tick() const;
  // What the repairs hold, about.
  uint64_t memory_bytes() const;
  void OnMembersChanged();
  // Ends the catch-up: what it has found is of the last epoch. An audit ends at its next call.
  void OnNewEpoch();

  // This node has exchanged roots with a member, which is reachable: begins an audit if one is due.
  void OnExchanged(const ExchangeRootsResponse& own, const ExchangeRootsResponse& theirs,
                   absl::Time now);
  // Does what Gossip has said about the audit of a member.
  void Take(gossip::AuditAction action, gossip::NodeId node_id, absl::Time now);
  // Begins a catch-up if one is due and none is running.
  void BeginCatchUp(absl::Time now);

  bool is_catching_up() const { return catch_up_.has_value(); }
  // Fills in what `state` says of repair and agreement. Its times are those of the protocol path.
  void Describe(const gossip::Member& member, MemberState& state) const;

  // The rest is thread-safe.

  // Returns the totals of the repairs that have ended.
  RepairStats stats() const { return state_.repair_totals.Get(); }
  // The durations of past differences, each from its first sighting to agreement.
  const base::DurationHistogram& difference_durations() const { return difference_durations_; }

 private:
  struct Peer {
    gossip::Agreement agreement;
    gossip::Audit judge;
    bool is_traffic = false;                    // By the last verdict.
    std::shared_ptr<merkle::AuditParts> parts;  // From the first regular audit on.
    absl::optional<RepairRun> audit;
    absl::Status audit_error;             // Why the last audit failed, if it did.
    uint64_t held_back_record_count = 0;  // In the last repair.
    // LostValueStats::total_count when the last healing from it began.
    absl::optional<uint64_t> asked_for_lost;
    // The sample of a postponed catch-up, kept for its restart.
    absl::optional<ListEstimate> sampled;
  };

  // Begins what a stale node needs next: its merger, a full repair, or pooling.
  void BeginFullRepair(absl::Time now);
  // These take a pass of the Pool a step further. BeginUniting returns whether it has begun a
  // repair.
  void BeginPooling(absl::Time now);
  bool BeginUniting(absl::Time now);
  void Begin(gossip::NodeId source, Repair::Purpose purpose, absl::Time now);
  // Whether a difference of roots with `theirs` can mean anything.
  bool IsComparable(const gossip::Heartbeat& theirs, const gossip::Heartbeat& own) const;
  void EndCatchUp(const Repair::Outcome& outcome, absl::Time now);
  void TurnToNearer(absl::Time now);
  // Ends the catch-up, which is then due again from `time` on.
  void PostponeCatchUp(absl::Time time);
  // A healing from that member has ended. Gives the lost values up if all were asked.
  void OnAskedForLost(gossip::NodeId node_id);
  void EndAudit(Peer& peer, const Repair::Outcome& outcome, absl::Time now);
  // Counts what `repair` has moved, beside `counts`, and destroys it. Does nothing if there is
  // none.
  void Finish(absl::optional<RepairRun>& repair, RepairStats counts);
  void NoteDifferenceEnded(const absl::optional<absl::Duration>& lasted);

  ProtocolState& state_;
  HeartbeatExchange& heartbeats_;
  Seating& seating_;
  std::map<gossip::NodeId, Peer> peers_;
  absl::optional<RepairRun> catch_up_;
  bool has_turned_ = false;      // TurnToNearer has begun the catch-up, so that runs to its end.
  uint64_t catch_up_round_ = 0;  // Round::number when the catch-up began.
  storage::LostValueStats lost_at_begin_;
  gossip::EpochProgress source_;                  // The progress of its source at that time.
  base::ActorId source_actor_ = {};               // The actor of its source at that time.
  absl::Time retry_at_ = absl::InfiniteFuture();  // As CatchUpPlan::NextPauseEnd.
  // While the disk stays full, no catch-up begins before this time.
  absl::Time rests_until_ = absl::InfinitePast();
  absl::optional<Merger> merger_;
  gossip::Pool pool_{&state_.peer_marks};

  base::DurationHistogram difference_durations_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_REPAIRER_H_
