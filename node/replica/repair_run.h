// RepairRun: a Repair as the protocol path sees it. It has a worker take the turns, makes the calls
// between them, and takes the peer's marks over at the end.
#ifndef SLIPSTREAM_NODE_REPLICA_REPAIR_RUN_H_
#define SLIPSTREAM_NODE_REPLICA_REPAIR_RUN_H_

#include <memory>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/node_summary.h"
#include "merkle/audit_parts.h"
#include "node/messages/reply.h"
#include "node/repair/lister.h"
#include "node/repair/repair.h"
#include "node/replica/calls.h"
#include "node/replica/protocol_state.h"
#include "node/store/scope.h"

namespace slipstream::node {

// Whether a bulk copy is under way, or a catch-up from that member would begin one.
bool IsBulkCopyDue(const ProtocolState& state, gossip::NodeId node_id);

// Not thread-safe; owned by the Repairer, which destroys it when its member has gone. A turn that
// has begun by then still ends, before any of a later repair begins.
class RepairRun {
 public:
  // What a repair takes over from an earlier one with the same member.
  struct Inheritance {
    absl::optional<ListEstimate> sampled = {};            // As in Repair::Progress.
    std::shared_ptr<merkle::AuditParts> parts = nullptr;  // As in Repair::Options.
  };

  // `state` must outlive the run. Except in an audit, the member must be present in PeerMarks.
  RepairRun(ProtocolState* state, gossip::NodeId node_id, Repair::Purpose purpose, absl::Time now,
            Inheritance inheritance);

  // Makes the calls, or begins the turn, that are due. Returns the outcome when it is over.
  absl::optional<Repair::Outcome> Advance(const Moment& moment);
  // When Advance is due even if no call or turn ends.
  absl::Time next_tick() const {
    return is_in_turn_ ? absl::InfiniteFuture() : progress_.next_turn;
  }

  gossip::NodeId node_id() const { return node_id_; }
  Repair::Purpose purpose() const { return purpose_; }
  absl::Time began_at() const { return began_at_; }
  // As of the last turn that has ended.
  const Repair::Progress& progress() const { return progress_; }

 private:
  absl::optional<ListerOptions> ListOptionsFor(const gossip::PeerMarks::Peer& peer) const;
  void Send(Repair::PendingCall call, const Moment& moment);
  void BeginTurn(const Moment& moment);
  void OnTurnEnded(Repair::Progress progress);
  void TakeMarks(const Repair::Outcome& outcome);

  ProtocolState& state_;
  const gossip::NodeId node_id_;
  const Repair::Purpose purpose_;
  const absl::Time began_at_;
  const Scope scope_;
  bool copies_ = false;             // As in Repair::Options.
  std::shared_ptr<Repair> repair_;  // Shared with the turn under way.
  Conversation conversation_;
  bool is_in_turn_ = false;
  Repair::Progress progress_;
  std::vector<Repair::EndedCall> ended_calls_;  // For the next turn.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_REPAIR_RUN_H_
