// EpochExchange: the conversation in which nodes tell each other the present epoch, and choose the
// next one. It is proposer and acceptor of gossip/members/paxos.h.

#ifndef SLIPSTREAM_NODE_REPLICA_EPOCH_EXCHANGE_H_
#define SLIPSTREAM_NODE_REPLICA_EPOCH_EXCHANGE_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/members/entry.h"
#include "gossip/members/epoch.h"
#include "gossip/members/paxos.h"
#include "gossip/peer_table.h"
#include "node/messages/peer_messages.h"
#include "node/replica/calls.h"
#include "node/replica/protocol_state.h"

namespace slipstream::node {

// Not thread-safe except where noted; owned by ReplicaProtocol.
class EpochExchange {
 public:
  // `state` must outlive this object. `enter` is as Seating::Enter.
  using Enter = absl::AnyInvocable<bool(const gossip::Epoch&, gossip::Delivery, absl::Time)>;
  EpochExchange(ProtocolState* state, Enter enter) : state_(*state), enter_(std::move(enter)) {}

  // Tries to enter the epochs that other nodes have sent.
  void Tick(absl::Time now) ABSL_LOCKS_EXCLUDED(mutex_);
  void OnMembersChanged();

  // `member` has reported `theirs`. If its epoch differs from this node's, the two exchange epochs.
  void OnTold(const gossip::Member& member, const gossip::EpochProgress& theirs);

  // Tries once to have `next` chosen. If another epoch is chosen instead, the node enters that.
  void Propose(gossip::Epoch next, absl::Time now);
  bool is_proposing() const { return proposal_.has_value(); }
  // Enters `epoch`, which is chosen or forced, and tells all members.
  void Announce(const gossip::Epoch& epoch, absl::Time now);

  // Thread-safe. The answer is on disk when this returns. Errors as MembersKeeper::Change.
  absl::StatusOr<ChooseEpochResponse> Answer(const ChooseEpochRequest& request)
      ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  // Enters `epoch` if it may, which ends a proposal. Returns whether it has.
  bool Take(const gossip::Epoch& epoch, gossip::Delivery delivery, absl::Time now);
  // Like Take, for the epoch in an answer from `endpoint`. Also detects a fork.
  bool TakeAnswer(const std::string& endpoint, const ChooseEpochResponse& response, absl::Time now);
  void Exchange(const gossip::Member& member);
  // Begins a phase of the proposal.
  void AskAll(absl::Time now);
  // Returns whether the phase goes on.
  bool OnVote(gossip::SeatId seat, const gossip::Vote& vote, absl::Time now);
  // Returns where the acceptor of `seat` is called; null if that is this node.
  const gossip::Member* AcceptorAt(gossip::SeatId seat) const;

  ProtocolState& state_;
  Enter enter_;
  std::map<std::string, Conversation> exchanges_;  // By endpoint.

  absl::optional<gossip::Proposal> proposal_;
  absl::optional<Conversation> phase_;
  uint64_t greatest_round_ = 0;

  absl::Mutex mutex_;
  std::vector<gossip::Epoch> heard_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_EPOCH_EXCHANGE_H_
