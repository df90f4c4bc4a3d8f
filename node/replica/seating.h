// Seating: the owner of this node's phase. It gathers the facts from which gossip/members/phase.h
// derives the phase, and makes the steps from one to the next: it enters epochs, hears floors,
// makes the state transfer, and keeps the stable mark.
#ifndef SLIPSTREAM_NODE_REPLICA_SEATING_H_
#define SLIPSTREAM_NODE_REPLICA_SEATING_H_

#include <set>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/members/entry.h"
#include "gossip/members/epoch.h"
#include "gossip/members/phase.h"
#include "gossip/members/stability.h"
#include "gossip/members/transfer.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/files/members_file.h"
#include "node/replica/contact_keeper.h"
#include "node/replica/protocol_state.h"

namespace slipstream::node {

// Returns what the node of `state` does with `heard`, if it has `file`. Thread-safe.
gossip::Entry JudgeEntry(const gossip::Epoch& heard, gossip::Delivery delivery,
                         const MembersFile& file, const ProtocolState& state);

// Not thread-safe; owned by ReplicaProtocol.
class Seating {
 public:
  // Both must outlive this object.
  Seating(ProtocolState* state, ContactKeeper* contacts);

  // Does with `epoch` what JudgeEntry says, if the file `members` can be written. Returns whether
  // the node has entered it.
  bool Enter(const gossip::Epoch& epoch, gossip::Delivery delivery, absl::Time now);

  // Derives the phase and the contacts from the facts as they are now.
  void Settle(absl::Time now);
  // Settles, takes the steps that are due, and tells the plan which catch-ups are required.
  void Review(absl::Time now);
  // When Review is due even if nothing happens.
  absl::Time next_review() const { return next_review_; }

  // A catch-up from `member` has succeeded. `actor` and `before` are what it had told when that
  // began, and `closed` is its closed timestamp.
  void OnCaughtUp(const gossip::Member& member, base::ActorId actor,
                  const gossip::EpochProgress& before, base::Hlc closed, absl::Time now);

  // The next three methods change the file `members`, and return whether they could. If not, status
  // says why, and the step is due again. EndMerging records that no key is left to merge.
  bool EndMerging();
  bool SetPooled(bool is_pooled);
  bool Reopen(Reopening reopening);

  // Whether calls at a level should wait, as the members are busy with a new epoch.
  bool IsChanging(absl::Time now) const;
  // As gossip::RefusalOf.
  const absl::Status& refusal() const { return refusal_; }
  const std::set<gossip::NodeId>& disputed() const { return disputed_; }
  // True if the node has learned since it started that it is an old copy.
  bool was_rolled_back() const { return was_rolled_back_; }
  // True if the node has pooled keys since it started; deleted keys may be back.
  bool has_pooled() const { return has_pooled_; }

 private:
  bool Save(absl::FunctionRef<void(MembersFile&)> change);
  // Enter's changes to the file: NoteNewCluster if the node comes from outside, NoteEpoch always.
  void NoteNewCluster(gossip::Entry entry, MembersFile& file) const;
  void NoteEpoch(const gossip::Epoch& epoch, MembersFile& file) const;

  gossip::PhaseFacts GatherFacts(const MembersFile& file) const;
  // Whether the node is a non-voter that finds another cluster where its voters were.
  bool IsStranded() const;
  void Describe();
  absl::optional<base::Hlc> FindUnsafeBound() const;

  // Notes in the file whether a new directory waits for a cluster. Returns whether that has
  // changed.
  bool ReviewPast();
  void HearFloors();
  void NoticeRollBack();
  void ReviewForeignFloor();
  void ReviewMerging();
  void ReviewTransfer(absl::Time now);
  void ReviewStability(absl::Time now);
  // Returns 0 if the node has no seat.
  gossip::SeatId OwnSeat() const;

  ProtocolState& state_;
  ContactKeeper& contacts_;
  const gossip::NodeId node_id_;
  absl::Status refusal_;
  std::set<gossip::NodeId> disputed_;
  bool was_rolled_back_ = false;
  bool is_only_accused_ = false;  // Its own files showed no loss when it learned that.
  bool has_pooled_ = false;
  absl::optional<base::Hlc> unsafe_through_;  // As in QuorumRule; none: not known yet.
  absl::optional<gossip::Transfer> transfer_;
  gossip::Stability stability_;
  absl::optional<absl::Time> entered_at_;  // When the node entered its epoch, or else started.
  absl::Time next_review_ = absl::InfiniteFuture();
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_SEATING_H_
