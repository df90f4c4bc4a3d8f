// ReplicaProtocol: all that a replica says to its peers by itself, and answers to them.
//
// Each conversation is a class of its own: RootExchange, HeartbeatExchange, EpochExchange, Pusher,
// Repairer, Forwarder and Confirmer. This class joins them. It takes them through each step in
// turn, tells them when the members have changed, and shows other threads the outcome as a
// ClusterView.
#ifndef SLIPSTREAM_NODE_REPLICA_REPLICA_PROTOCOL_H_
#define SLIPSTREAM_NODE_REPLICA_REPLICA_PROTOCOL_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/random.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/members/epoch.h"
#include "gossip/members/steward.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/messages/peer_messages.h"
#include "node/replica/calls.h"
#include "node/replica/cluster_view.h"
#include "node/replica/confirmer.h"
#include "node/replica/contact_keeper.h"
#include "node/replica/debtor.h"
#include "node/replica/epoch_exchange.h"
#include "node/replica/forwarder.h"
#include "node/replica/heartbeat_exchange.h"
#include "node/replica/member_changer.h"
#include "node/replica/protocol_state.h"
#include "node/replica/pusher.h"
#include "node/replica/repairer.h"
#include "node/replica/replica_types.h"
#include "node/replica/root_exchange.h"
#include "node/replica/seating.h"
#include "node/replica/sure_term.h"
#include "node/replica/waiter.h"
#include "node/store/replica_store.h"

namespace slipstream::node {

// Thread-compatible but for the methods that say otherwise: one owner makes all other calls.
class ReplicaProtocol {
 public:
  // `store` and `rng` must outlive this object; `rng` is used by the owner's calls only.
  ReplicaProtocol(ReplicaStore* store, const ReplicaOptions& options, base::Random* rng,
                  decltype(ProtocolState::rewrite) rewrite);

  // As Replica's methods of the same names.
  void Tick(absl::Time now, Outbox& outbox);
  absl::Time next_tick() const;
  void NoteClockLead(absl::Duration lead) { clock_lead_ = lead; }
  void SetPeers(const std::vector<std::string>& endpoints, absl::Time now);
  void OnReply(CallId call_id, absl::StatusOr<PeerResponse> response, const WireBytes& bytes,
               absl::Time now, Outbox& outbox);

  // The remaining methods are thread-safe. Each part that they return documents its own rules.

  // Answers `caller` when the wall clock shows `wall`. Errors as those of peer_answer.h.
  absl::StatusOr<PeerResponse> Answer(PeerRequest request, const PeerCaller& caller,
                                      absl::Time wall);
  // Whether `caller` may now have a call answered that compares records, or that has them written.
  enum class Asks { kToRead, kToWrite };
  absl::Status CheckCaller(const PeerCaller& caller, Asks asks) const;

  RootExchange& roots() { return roots_; }
  const HeartbeatExchange& heartbeats() const { return heartbeats_; }
  Pusher& pusher() { return pusher_; }
  const Pusher& pusher() const { return pusher_; }
  const Repairer& repairer() const { return repairer_; }
  MemberChanger& changer() { return changer_; }
  Waiter& waiter() { return waiter_; }
  Debtor& debtor() { return debtor_; }
  Forwarder& forwarder() { return forwarder_; }
  Confirmer& confirmer() { return confirmer_; }

  std::shared_ptr<const ClusterView> view() const { return state_.view.Get(); }
  bool is_tick_due() const { return state_.is_tick_due.load(std::memory_order_acquire); }
  // The next methods run on each write, so they take no lock. has_peers is true if some
  // endpoint is not known to lead to this node.
  bool has_peers() const { return has_peers_.load(std::memory_order_relaxed); }
  bool is_removed() const { return is_removed_.load(); }
  // These two as in ClockState.
  bool is_cut_off() const { return is_cut_off_.load(std::memory_order_relaxed); }
  bool has_sound_majority() const { return has_sound_majority_.load(std::memory_order_relaxed); }
  // Whether the node has lost all its peers at some time within the last minute.
  bool was_cut_off_lately() const { return was_cut_off_lately_.load(std::memory_order_relaxed); }
  OwnClock& clock() { return state_.clock; }

 private:
  Moment MomentAt(absl::Time now) const { return {.now = now, .wall = now - clock_lead_}; }
  absl::Time next_review() const {
    const absl::Time of_arrival =
        HasLeft(state_.phase) ? absl::InfiniteFuture() : state_.arrival.next_review();
    return std::min({of_arrival, seating_.next_review(), changer_.next_review(), clock_review_});
  }
  void OnMembersChanged();
  bool Enter(const gossip::Epoch& epoch, gossip::Delivery delivery, absl::Time now);
  // Answers a call that moves or compares records.
  absl::StatusOr<PeerResponse> AnswerInScope(PeerRequest request, const PeerCaller& caller,
                                             absl::Time wall);
  // Does what follows from all that has happened.
  void Advance(absl::Time now, Outbox& outbox);
  // Applies the rules that look at the whole cluster.
  void Review(absl::Time now);
  void Publish(absl::Time now);
  void PublishLead(const gossip::Outlook& outlook, ClusterView& view) const;
  // Has the voters judge the clock, and notes whom the node reaches.
  void ReviewClock(absl::Time now);
  // Whether `member` is one of ClusterView::members.
  bool IsListed(const gossip::Member& member) const;
  gossip::Troubles OwnTroubles(absl::Time wall) const;
  // Returns ClusterView::awaited.
  std::string Awaited() const;
  bool CanLead(absl::Time now) const;
  MemberState StateOf(const gossip::Member& member, absl::Time now) const;
  gossip::Heartbeat OwnHeartbeat() const;

  ProtocolState state_;
  ContactKeeper contacts_{&state_, [this] { OnMembersChanged(); }};
  Seating seating_{&state_, &contacts_};
  EpochExchange epochs_{&state_, std::bind_front(&ReplicaProtocol::Enter, this)};
  MemberChanger changer_{&state_, &seating_, &contacts_, &epochs_};
  HeartbeatExchange heartbeats_{&state_, &epochs_};
  Pusher pusher_{&state_, &heartbeats_};
  Repairer repairer_{&state_, &heartbeats_, &seating_};
  RootExchange roots_{&state_,
                      {.on_members_changed = [this] { OnMembersChanged(); },
                       .pusher = &pusher_,
                       .heartbeats = &heartbeats_,
                       .repairer = &repairer_,
                       .contacts = &contacts_,
                       .epochs = &epochs_,
                       .changer = &changer_}};
  Waiter waiter_{&state_, &pusher_};
  Debtor debtor_{&state_};
  Forwarder forwarder_{&state_};
  Confirmer confirmer_{&state_};
  SureTerm sure_term_{&state_};
  absl::Duration clock_lead_;
  absl::Time clock_review_ = absl::InfiniteFuture();
  bool has_reached_peer_ = false;
  absl::Time cut_off_at_ = absl::InfinitePast();
  uint64_t step_count_ = 0;
  std::atomic<bool> has_peers_ = false;
  std::atomic<bool> is_removed_ = false;
  std::atomic<bool> is_cut_off_ = false;
  std::atomic<bool> has_sound_majority_ = false;
  std::atomic<bool> was_cut_off_lately_ = false;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPLICA_REPLICA_PROTOCOL_H_
