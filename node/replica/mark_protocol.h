// MarkProtocol: what a replica does about marks by itself. It asks for standings, makes passes, and
// ends the waits of clients. The parts in node/marks decide; ReplicaProtocol tells it what gossip
// and pushes find.
#ifndef SLIPSTREAM_NODE_REPLICA_MARK_PROTOCOL_H_
#define SLIPSTREAM_NODE_REPLICA_MARK_PROTOCOL_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/gossip.h"
#include "gossip/marks/arrival.h"
#include "gossip/marks/level.h"
#include "gossip/marks/pass_plan.h"
#include "gossip/marks/roster.h"
#include "gossip/marks/round.h"
#include "gossip/marks/standing.h"
#include "gossip/marks/token.h"
#include "gossip/marks/waits.h"
#include "node/replica/pass.h"
#include "node/replica/peer_messages.h"
#include "node/replica/quorum_read.h"
#include "node/replica/replica_types.h"
#include "node/store/replica_store.h"
#include "storage/entry.h"

namespace slipstream::node {

// Thread-compatible but for the methods that say otherwise: one owner makes all other calls.
class MarkProtocol {
 public:
  // All must outlive this object. Its calls take their ids from `last_call_id`.
  MarkProtocol(ReplicaStore* store, const ReplicaOptions* options, const gossip::Gossip* gossip,
               CallId* last_call_id);

  // Does what is due, and what follows from the calls below.
  void Advance(absl::Time now, Outbox& outbox);
  absl::Time next_tick() const;

  // The peers have changed, or what gossip knows of them.
  void OnPeersChanged(absl::Time now);
  // The node `node_id` has asked for an exchange of roots, as it does every `interval`.
  void OnCalled(uint64_t node_id, absl::Duration interval, absl::Time now);
  void OnStanding(const std::string& endpoint, CallId call_id,
                  const absl::optional<gossip::Standing>& standing, absl::Time now);
  void OnPushed(const std::string& endpoint, const PushRecordsResponse& response);
  // Some own write up to now will not be pushed to `endpoint`.
  void OnGap(const std::string& endpoint);
  // Takes the reply to one of its calls; ignores others. `wall` is the wall clock.
  void OnReply(CallId call_id, absl::StatusOr<PeerResponse> response, const WireBytes& bytes,
               absl::Time now, absl::Time wall);

  const gossip::Roster& roster() const { return roster_; }
  const gossip::PassPlan& plan() const { return plan_; }
  // As Pass::EstimateUnmoved; 0 if there is no pass from `endpoint`.
  uint64_t EstimateUnmoved(const std::string& endpoint) const;

  // The rest is thread-safe.

  // This node's, now. `heads` are its heads, now or earlier.
  gossip::Standing OwnStanding(gossip::Token heads) const ABSL_LOCKS_EXCLUDED(mutex_);
  // After the next four, Advance is due.
  void OnAsked(uint64_t node_id, const AskStandingRequest& request) ABSL_LOCKS_EXCLUDED(mutex_);
  void Await(gossip::Wait wait) ABSL_LOCKS_EXCLUDED(mutex_);
  void LimitWaits(absl::Duration timeout) ABSL_LOCKS_EXCLUDED(mutex_);
  void OnMarksRisen() {
    if (wait_count_.load() > 0) is_due_ = true;
  }
  bool is_due() const { return is_due_.load(); }

  // As Roster::Check; OK for ONE.
  absl::Status Check(gossip::Level level) const ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Status CheckVersions() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Errors as Check.
  absl::StatusOr<Voters> VotersFor(gossip::Level level) const ABSL_LOCKS_EXCLUDED(mutex_);
  // Whether a member has just come, this node too: what Check refuses it may allow in a moment.
  bool is_forming() const ABSL_LOCKS_EXCLUDED(mutex_);
  // As Arrival::awaited.
  std::string AwaitedForArrival() const ABSL_LOCKS_EXCLUDED(mutex_);
  absl::Duration round_trip_max() const ABSL_LOCKS_EXCLUDED(mutex_);
  RepairStats pass_stats() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  // What other threads see.
  struct View {
    gossip::Standing standing;  // But for what the store knows.
    Voters voters;
    absl::Status versions;
    std::array<absl::Status, 3> levels;
    bool is_forming = true;
    std::string awaited;
    absl::Duration round_trip_max;
  };
  // Of the exchange of standings with one member.
  struct Link {
    absl::optional<AskStandingRequest> due;
    CallId call_id = 0;  // Under way.
  };

  void TakeInbox(absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);
  // Makes a call of AskStanding due, and returns what it will say.
  AskStandingRequest& Ask(const std::string& endpoint);
  void TellAll();
  void SendAsks(Outbox& outbox);
  void Send(const std::string& endpoint, PeerRequest request, storage::Lsn release_lsn,
            Outbox& outbox);
  // `endpoint` is a member's.
  absl::Duration RoundTripTo(const std::string& endpoint) const;
  void NoticeRollBack(const gossip::Standing& theirs);
  void Review(absl::Time now);
  // If one is due.
  void BeginPass(absl::Time now);
  void EndPass(const absl::Status& status, absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);
  void Publish(absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);

  ReplicaStore& store_;
  const ReplicaOptions& options_;
  const gossip::Gossip& gossip_;
  CallId& last_call_id_;
  const base::ActorId actor_;
  gossip::Roster roster_;
  gossip::Round round_;
  gossip::PassPlan plan_;
  gossip::Waits waits_;
  gossip::Arrival arrival_;
  std::map<std::string, Link> links_;         // By endpoint.
  std::map<uint64_t, absl::Time> strangers_;  // Until when each node_id is taken to be there.
  absl::optional<Pass> pass_;
  std::string pass_endpoint_;
  uint64_t pass_round_ = 0;
  absl::Time pass_rests_until_ = absl::InfinitePast();  // It goes on at the next step after that.
  absl::Time asked_for_waits_at_ = absl::InfinitePast();
  absl::Time forming_until_ = absl::InfiniteFuture();
  bool was_rolled_back_ = false;
  bool must_review_ = true;

  std::atomic<bool> is_due_ = false;
  std::atomic<size_t> wait_count_ = 0;
  mutable absl::Mutex mutex_;
  View view_ ABSL_GUARDED_BY(mutex_);
  RepairStats pass_stats_ ABSL_GUARDED_BY(mutex_);
  std::vector<gossip::Wait> new_waits_ ABSL_GUARDED_BY(mutex_);
  absl::Duration timeout_max_ ABSL_GUARDED_BY(mutex_) = absl::InfiniteDuration();
  std::map<uint64_t, AskStandingRequest> asked_ ABSL_GUARDED_BY(mutex_);  // By node_id.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_MARK_PROTOCOL_H_
