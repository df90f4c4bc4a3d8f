// ContactKeeper: decides whom this node calls, to whom it keeps a back channel, and which changes
// of the members its flags ask for.
#ifndef SLIPSTREAM_NODE_REPLICA_CONTACT_KEEPER_H_
#define SLIPSTREAM_NODE_REPLICA_CONTACT_KEEPER_H_

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/contact.h"
#include "gossip/members/address_book.h"
#include "node/replica/protocol_state.h"

namespace slipstream::node {

// Not thread-safe; owned by ReplicaProtocol.
class ContactKeeper {
 public:
  // `state` must outlive this object. `on_changed` is run after Gossip has been told.
  ContactKeeper(ProtocolState* state, absl::AnyInvocable<void()> on_changed)
      : state_(*state), on_changed_(std::move(on_changed)) {}

  // Brings the contacts up to date with the epoch, the phase, and who has answered where. Returns
  // whether they have changed.
  bool Review(absl::Time now);
  // Updates `wants_added` and `wants_removed` of ProtocolState::own. The node must have an epoch.
  void Wish(absl::Time now);

  // Adds `endpoint`, which an operator has named, to the contacts; an empty one ends the probe.
  // Returns whether the probe has changed.
  bool SetProbe(const std::string& endpoint) { return std::exchange(probe_, endpoint) != endpoint; }
  // Returns the contacts if they have changed since the last call.
  absl::optional<std::vector<gossip::Contact>> TakeChanged();

  bool HasBackChannel(const std::string& endpoint) const;
  // Returns for how long the node at `seat` has not answered, at least.
  absl::Duration Absence(gossip::SeatId seat, absl::Time now) const;

 private:
  bool NeedsBackChannel(const gossip::Contact& contact, absl::Time now);

  ProtocolState& state_;
  absl::AnyInvocable<void()> on_changed_;
  std::string probe_;
  std::vector<gossip::Contact> contacts_;
  bool has_new_contacts_ = true;
  absl::Time leaves_at_ = absl::InfinitePast();  // When the node stops calling, if it is removed.
  // Since when the peer at each endpoint has failed to reach this node.
  std::map<std::string, absl::Time> unreached_since_;
  std::map<gossip::SeatId, absl::Time> seen_at_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_CONTACT_KEEPER_H_
