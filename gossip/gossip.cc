#include "gossip/gossip.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "gossip/node_check.h"

namespace slipstream::gossip {
namespace {

// Exchanges that something other than time makes due keep this part of an interval between them, so
// that no two nodes can excite each other to more than that.
constexpr int kHurriedPerInterval = 4;

bool Repairs(const NodeSummary& node, const NodeSummary& other) {
  return std::count(node.repairs_with.begin(), node.repairs_with.end(), other.node_id) > 0;
}

// Makes an exchange with each reachable peer due soon, but not before `from`.
void HurryReachable(Gossip& gossip, absl::Time from) {
  for (PeerIndex index = 0; index < gossip.peer_count(); ++index) {
    if (gossip.peer(index).state == PeerState::kReachable) gossip.HurryExchange(index, from);
  }
}

}  // namespace

Gossip::Gossip(const std::vector<std::string>& endpoints, const GossipOptions& options,
               base::Random* rng)
    : options_(options), rng_(rng) {
  SLIP_CHECK(options.interval > absl::ZeroDuration());
  SetPeers(endpoints);
}

std::vector<absl::optional<PeerIndex>> Gossip::SetPeers(const std::vector<std::string>& endpoints) {
  const std::vector<Peer> before = std::exchange(peers_, {});
  std::vector<absl::optional<PeerIndex>> new_indexes(before.size());
  session_count_ = 0;
  for (const std::string& endpoint : endpoints) {
    const auto is_there = [&endpoint](const Peer& peer) { return peer.view.endpoint == endpoint; };
    SLIP_CHECK(std::none_of(peers_.begin(), peers_.end(), is_there));
    if (const auto old = std::find_if(before.begin(), before.end(), is_there);
        old != before.end()) {
      new_indexes[old - before.begin()] = peers_.size();
      session_count_ += old->in_session ? 1 : 0;
      peers_.push_back(*old);
      continue;
    }
    PeerView view{.endpoint = endpoint,
                  .error = absl::UnavailableError(absl::StrCat(endpoint, ": not tried yet"))};
    peers_.push_back(Peer{.view = std::move(view), .difference = Difference(options_.interval)});
  }
  return new_indexes;
}

void Gossip::Tick(absl::Time now, GossipActions& actions) {
  for (PeerIndex index = 0; index < peers_.size(); ++index) {
    Peer& peer = peers_[index];
    if (peer.exchanging || peer.next_exchange > now) continue;
    peer.exchanging = true;
    peer.last_exchange = now;
    // Chance keeps the nodes of a cluster from asking each other in step.
    peer.next_exchange = now + PauseOf(peer) * (0.9 + 0.2 * rng_->Fraction());
    actions.exchanges.push_back(index);
  }
}

void Gossip::SetInterval(absl::Duration interval, absl::Time now) {
  SLIP_CHECK(interval > absl::ZeroDuration());
  options_.interval = interval;
  for (Peer& peer : peers_) {
    peer.difference.SetInterval(interval);
    peer.next_exchange = std::min(peer.next_exchange, now + PauseOf(peer));
  }
}

absl::Duration Gossip::PauseOf(const Peer& peer) const {
  return peer.view.state == PeerState::kSelf ? options_.interval * kSelfIntervals
                                             : options_.interval;
}

absl::Time Gossip::next_tick() const {
  absl::Time next = absl::InfiniteFuture();
  for (const Peer& peer : peers_) {
    if (!peer.exchanging) next = std::min(next, peer.next_exchange);
  }
  return next;
}

void Gossip::OnExchanged(PeerIndex index, const NodeSummary& theirs, const NodeSummary& own,
                         absl::Time now, GossipActions& actions) {
  Peer& peer = peers_[index];
  SLIP_CHECK(peer.exchanging);
  peer.exchanging = false;
  peer.view.last_seen = now;
  peer.view.summary = theirs;
  const absl::Duration round_trip_before = std::exchange(peer.view.round_trip, {});
  if (const absl::Status status = CheckCluster(theirs.cluster_name, own.cluster_name);
      !status.ok()) {
    LeaveOut(peer, PeerState::kForeign, status);
    return;
  }
  if (theirs.node_id == own.node_id) {
    if (!IsSameRun(theirs, own)) {
      LeaveOut(peer, PeerState::kConflict,
               SharedIdError(peer.view.endpoint, theirs, "this node", own));
      return;
    }
    peer.view.state = PeerState::kSelf;
    peer.view.error = absl::OkStatus();
    peer.next_exchange = std::max(peer.next_exchange, now + options_.interval * kSelfIntervals);
    return;
  }
  for (const Peer& other : peers_) {
    if (&other == &peer || other.view.state != PeerState::kReachable) continue;
    if (other.view.summary->node_id == theirs.node_id) {
      LeaveOut(peer, PeerState::kConflict,
               SharedIdError(peer.view.endpoint, theirs, other.view.endpoint, *other.view.summary));
      return;
    }
  }
  const absl::Duration took = std::min(now - peer.last_exchange, kRoundTripMax);
  if (peer.view.state == PeerState::kReachable) {
    peer.view.round_trip = std::min(took, (7 * round_trip_before + took) / 8);
  } else {
    peer.view.round_trip = took;
    peer.difference.ForgetBackoff();
  }
  peer.view.state = PeerState::kReachable;
  peer.view.error = absl::OkStatus();
  ConsiderSession(index, Occasion::kAnswered, own, now, actions);
}

void Gossip::OnExchangeFailed(PeerIndex index, const absl::Status& error) {
  Peer& peer = peers_[index];
  SLIP_CHECK(peer.exchanging);
  SLIP_CHECK(!error.ok());
  peer.exchanging = false;
  peer.view.state = PeerState::kUnreachable;
  peer.view.error = error;
  peer.view.round_trip = absl::ZeroDuration();
}

void Gossip::OnHeard(const NodeSummary& theirs, const NodeSummary& own, absl::Time now,
                     GossipActions& actions) {
  // From an endpoint that leads here, or from a copy: the exchange with it will tell.
  if (theirs.node_id == own.node_id) return;
  if (Peer* const peer = FindNode(theirs.node_id); peer != nullptr) {
    const PeerIndex index = peer - peers_.data();
    // It has restarted, or this is a copy of it: only an exchange tells who is at the endpoint.
    if (!IsSameRun(theirs, *peer->view.summary)) return HurryExchange(index, now);
    peer->view.summary = theirs;
    if (peer->view.state == PeerState::kReachable) {
      ConsiderSession(index, Occasion::kHeard, own, now, actions);
    } else {
      HurryExchange(index, now);
    }
    return;
  }
  for (PeerIndex index = 0; index < peers_.size(); ++index) {
    const PeerState state = peers_[index].view.state;
    if (state == PeerState::kUnknown || state == PeerState::kUnreachable) HurryExchange(index, now);
  }
}

void Gossip::OnSessionEnded(PeerIndex index, SessionOutcome outcome, absl::Time now) {
  Peer& peer = peers_[index];
  SLIP_CHECK(peer.in_session);
  peer.in_session = false;
  --session_count_;
  peer.difference.OnSessionEnded(outcome, now, *rng_);
  if (outcome == SessionOutcome::kFailed) HurryExchange(index, now);
  if (outcome != SessionOutcome::kRepaired) return;
  // What was learnt here is news for the others, too.
  HurryReachable(*this, now);
}

void Gossip::HurryExchange(PeerIndex index, absl::Time now) {
  Peer& peer = peers_[index];
  const absl::Time soon =
      std::max(now, peer.last_exchange + options_.interval / kHurriedPerInterval);
  peer.next_exchange = std::min(peer.next_exchange, soon);
}

std::vector<uint64_t> Gossip::RepairsWith() const {
  std::vector<uint64_t> node_ids;
  for (const Peer& peer : peers_) {
    if (peer.view.state != PeerState::kReachable) continue;
    if (peer.in_session || peer.difference.prompt()) node_ids.push_back(peer.view.summary->node_id);
  }
  return node_ids;
}

Gossip::Peer* Gossip::FindNode(uint64_t node_id) {
  Peer* found = nullptr;
  for (Peer& peer : peers_) {
    const PeerState state = peer.view.state;
    if (state != PeerState::kReachable && state != PeerState::kUnreachable) continue;
    if (!peer.view.summary.has_value() || peer.view.summary->node_id != node_id) continue;
    // A node that moved stands under its old endpoint, too.
    if (found == nullptr || state == PeerState::kReachable) found = &peer;
  }
  return found;
}

void Gossip::LeaveOut(Peer& peer, PeerState state, const absl::Status& why) {
  peer.view.state = state;
  peer.view.error = why;
}

void Gossip::ConsiderSession(PeerIndex index, Occasion occasion, const NodeSummary& own,
                             absl::Time now, GossipActions& actions) {
  Peer& peer = peers_[index];
  const NodeSummary& theirs = *peer.view.summary;
  peer.difference.Observe(own.root, theirs.root, now);
  if (!peer.difference.exists()) return;
  if (peer.in_session && Repairs(theirs, own) && own.node_id > theirs.node_id) {
    peer.in_session = false;
    --session_count_;
    actions.dropped_sessions.push_back(index);
  }
  if (peer.in_session) return;
  if (peer.is_attended || IsAttended(peer, own)) return peer.difference.OnAttended(now);
  if (now < peer.difference.not_before()) return;
  if (session_count_ >= options_.sessions_max || RepairsSameRoot(peer)) return;
  const bool steps_in = occasion == Occasion::kAnswered && peer.difference.neglected(now);
  if (!Starts(peer, own) && !peer.difference.prompt() && !steps_in) return;
  peer.in_session = true;
  ++session_count_;
  actions.sessions.push_back(index);
  // If it lasts, the others must hear of it before they take the difference for neglected.
  HurryReachable(*this, now + options_.interval / kHurriedPerInterval);
}

bool Gossip::Starts(const Peer& peer, const NodeSummary& own) const {
  // They may well be equal once both are known; if that takes long, the difference is neglected.
  if (own.settling || peer.view.summary->settling) return false;
  if (own.node_id > peer.view.summary->node_id) return false;
  return std::none_of(peers_.begin(), peers_.end(), [&own](const Peer& other) {
    return other.view.state == PeerState::kReachable && other.view.summary->root == own.root &&
           other.view.summary->node_id < own.node_id;
  });
}

bool Gossip::RepairsSameRoot(const Peer& peer) const {
  if (peer.view.summary->settling) return false;  // It has no root to share.
  return std::any_of(peers_.begin(), peers_.end(), [&peer](const Peer& other) {
    return other.in_session && other.view.summary->root == peer.view.summary->root;
  });
}

bool Gossip::IsAttended(const Peer& peer, const NodeSummary& own) const {
  const std::vector<const NodeSummary*> their_group = GroupOf(*peer.view.summary);
  for (const NodeSummary* const here : GroupOf(own)) {
    for (const NodeSummary* const there : their_group) {
      if (Repairs(*there, *here) || (here != &own && Repairs(*here, *there))) return true;
    }
  }
  return false;
}

std::vector<const NodeSummary*> Gossip::GroupOf(const NodeSummary& node) const {
  std::vector<const NodeSummary*> group = {&node};
  if (node.settling) return group;
  for (const Peer& peer : peers_) {
    if (peer.view.state != PeerState::kReachable) continue;
    const NodeSummary& other = *peer.view.summary;
    if (&other != &node && !other.settling && other.root == node.root) group.push_back(&other);
  }
  return group;
}

}  // namespace slipstream::gossip
