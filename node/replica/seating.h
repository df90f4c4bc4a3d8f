// Seating: this node's place in the epoch. It enters epochs, decides whom the node calls, makes the
// state transfer, and keeps the stable mark. What follows from that stands in ProtocolState::own.

#ifndef SLIPSTREAM_NODE_REPLICA_SEATING_H_
#define SLIPSTREAM_NODE_REPLICA_SEATING_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/members/address_book.h"
#include "gossip/members/epoch.h"
#include "gossip/members/stability.h"
#include "gossip/members/transfer.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/replica/protocol_state.h"
#include "node/store/members_file.h"

namespace slipstream::node {

// Not thread-safe; owned by ReplicaProtocol.
class Seating {
 public:
  // `state` must outlive this object. `on_contacts_changed` is run after Gossip has been told.
  Seating(ProtocolState* state, absl::AnyInvocable<void()> on_contacts_changed);

  // Enters `epoch` if it supersedes the present one, and the file `members` can be written. Returns
  // whether it has.
  bool Enter(const gossip::Epoch& epoch, absl::Time now);

  // As Replica::SetPeers.
  void SetPeers(std::vector<std::string> endpoints, absl::Time now);

  // Looks at all again, and tells the plan which catch-ups are required.
  void Review(absl::Time now);
  // When Review is due even if nothing happens.
  absl::Time next_review() const { return next_review_; }

  // A catch-up from `member` has ended well. `actor` and `before` are what it had told when that
  // began, and `closed` is its closed timestamp.
  void OnCaughtUp(const gossip::Member& member, base::ActorId actor,
                  const gossip::EpochProgress& before, base::Hlc closed, absl::Time now);

  // Also calls `endpoint`, which an operator has named; empty: no longer. Returns whether that is
  // new.
  bool SetProbe(const std::string& endpoint) { return std::exchange(probe_, endpoint) != endpoint; }
  // Returns the contacts if they have changed since the last call.
  absl::optional<std::vector<gossip::Contact>> TakeContacts();

  // Whether the node asks its peers to add it.
  bool is_applying() const;
  // Whether calls at a level should wait, as the members are busy with a new epoch.
  bool IsChanging(absl::Time now) const;
  // Returns for how long the node at `seat` has not answered, at least.
  absl::Duration Absence(gossip::SeatId seat, absl::Time now) const;
  // Why the node refuses all clients; OK if it does not.
  absl::Status CheckNotRemoved() const;
  // UNAVAILABLE (NOT_A_MEMBER) if it has yet to be added.
  absl::Status CheckAdded() const;

 private:
  // What Enter changes in the file: for a node that comes from outside that cluster, and for any.
  void NoteNewCluster(bool is_founder, MembersFile& file) const;
  void NoteEpoch(const gossip::Epoch& epoch, MembersFile& file) const;
  void HearFloors();
  void ReviewMerging();
  void ReviewTransfer(absl::Time now);
  void ReviewStability(absl::Time now);
  void ReviewContacts(absl::Time now);
  bool NeedsBackChannel(const gossip::Contact& contact, absl::Time now);
  // Brings ProtocolState::own and PeerMarks up to date.
  void Describe();
  absl::optional<base::Hlc> FindUnsafeBound() const;
  absl::Status Refusal() const;
  void Wish(absl::Time now);
  // 0 if the node has none.
  gossip::SeatId OwnSeat() const;

  ProtocolState& state_;
  absl::AnyInvocable<void()> on_contacts_changed_;
  const gossip::NodeId node_id_;
  uint64_t ready_in_ = 0;
  bool has_lost_epoch_ = false;  // As of the start.
  bool is_removed_ = false;
  absl::Time leaves_at_ = absl::InfinitePast();  // If it is removed.
  absl::optional<base::Hlc> unsafe_through_;     // As in QuorumRule; none: not known yet.
  absl::optional<gossip::Transfer> transfer_;
  gossip::Stability stability_;
  std::vector<gossip::Alias> saved_aliases_;
  std::string probe_;

  std::vector<gossip::Contact> contacts_;
  bool has_new_contacts_ = true;
  std::map<std::string, absl::Time> unreached_since_;  // By endpoint: it does not reach this node.
  std::map<gossip::SeatId, absl::Time> seen_at_;

  absl::optional<absl::Time> entered_at_;  // At first, the node's start.
  absl::Time next_review_ = absl::InfiniteFuture();
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_SEATING_H_
