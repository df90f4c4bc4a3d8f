// MemberChanger: decides what this node proposes, and when: the changes that operators ask for, one
// after the other, and those that the Steward finds due.

#ifndef SLIPSTREAM_NODE_REPLICA_MEMBER_CHANGER_H_
#define SLIPSTREAM_NODE_REPLICA_MEMBER_CHANGER_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/marks/waits.h"
#include "gossip/members/change.h"
#include "gossip/members/epoch.h"
#include "gossip/members/order.h"
#include "gossip/members/steward.h"
#include "gossip/node_summary.h"
#include "node/replica/epoch_exchange.h"
#include "node/replica/protocol_state.h"
#include "node/replica/replica_types.h"
#include "node/replica/seating.h"

namespace slipstream::node {

// Not thread-safe except where noted; owned by ReplicaProtocol.
class MemberChanger {
 public:
  // All must outlive this object.
  MemberChanger(ProtocolState* state, Seating* seating, ContactKeeper* contacts,
                EpochExchange* epochs)
      : state_(*state), seating_(*seating), contacts_(*contacts), epochs_(*epochs) {}

  // Queues the new requests.
  void Tick(absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);
  void Review(absl::Time now);
  absl::Time next_review() const { return next_review_; }
  // Appends the answers to the requests that have ended.
  void MoveTo(gossip::Answers& answers);

  // A node has asked to join.
  void OnApplied(gossip::Candidate applicant, absl::Time now);
  // What this node knows now.
  gossip::Outlook MakeOutlook(absl::Time now) const;

  // Thread-safe. As Replica::ChangeMembers.
  void Request(MemberChange change) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Pending {
    MemberChange change;
    absl::Time since;
    absl::optional<gossip::ChangePlan> plan = {};  // As of the first proposal.
  };
  struct Application {
    gossip::Candidate applicant;
    absl::Time first_at;
    absl::Time last_at;
  };

  // Takes the first request a step further. Returns its outcome if it is over.
  absl::optional<absl::StatusOr<gossip::ChangePlan>> Serve(Pending& pending, absl::Time now);
  // Returns what the steward finds due, or what an earlier proposer has left half chosen.
  absl::optional<gossip::Epoch> FindDue(const gossip::Outlook& outlook, absl::Time now);
  void Propose(gossip::Epoch next, absl::Time now);
  gossip::Epoch Tagged(gossip::Epoch next);
  absl::StatusOr<gossip::ChangePlan> StartOver(const MemberChange& change);
  // Returns a random cluster id or tag, never 0.
  uint64_t DrawId() { return 1 + state_.rng.Below(UINT64_MAX); }
  void ReviewBy(absl::Time time) { next_review_ = std::min(next_review_, time); }

  ProtocolState& state_;
  Seating& seating_;
  ContactKeeper& contacts_;
  EpochExchange& epochs_;
  std::deque<Pending> pending_;
  gossip::Answers answers_;
  std::map<gossip::NodeId, Application> applications_;

  absl::optional<absl::Time> due_since_;
  absl::optional<absl::Time> accepted_since_;
  absl::Time not_before_ = absl::InfinitePast();
  absl::Duration pause_;  // The backoff, which doubles with each proposal in one epoch.
  uint64_t tried_in_ = 0;
  absl::Time next_review_ = absl::InfiniteFuture();

  absl::Mutex mutex_;
  std::vector<MemberChange> requested_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_MEMBER_CHANGER_H_
