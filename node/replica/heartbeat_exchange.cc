#include "node/replica/heartbeat_exchange.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/version.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/told_conditions.h"
#include "node/record/record_check.h"

namespace slipstream::node {
namespace {

// A wait that pushes have not ended after so long makes the node ask its peers, and again so often.
// Between two such times it counts once for each of Gossip::turn_count.
constexpr absl::Duration kAskPause = absl::Milliseconds(25);
// Between two other calls to one member, for each turn but the first: few members keep none.
constexpr absl::Duration kDistancePerTurn = absl::Milliseconds(100);

// Whether serial calls may be waiting, on any node, for the news that leads to the next leader.
bool IsBetweenLeaders(const ProtocolState& state) {
  if (state.epoch.leader.node_id == 0) return false;
  const std::shared_ptr<const ClusterView> view = state.view.Get();
  return view->is_changing || view->serial_route.kind != gossip::SerialRoute::Kind::kLeader;
}

// The member `node_id` has shown that it holds `version`.
void NoteVersion(gossip::NodeId node_id, const base::Version& version, absl::Time wall,
                 ProtocolState& state) {
  if (!IsFromFuture(version, wall, state.options.clock_skew_max)) return;
  const std::string& endpoint = state.members().Find(node_id)->endpoint;
  state.clock.Change([&](gossip::ClockStanding& clock) { clock.OnFutureVersion(endpoint); });
}

}  // namespace

void HeartbeatExchange::Tick() {
  absl::MutexLock lock(&mutex_);
  for (const auto& [node_id, request] : std::exchange(asked_, {})) {
    if (state_.peer_marks.Find(node_id) == nullptr) continue;
    if (request.has_news) Ask(node_id);
    state_.plan.Want(node_id, {request.missed});
    state_.has_changed = true;
  }
}

void HeartbeatExchange::Advance(absl::Time now) {
  if (now >= NextForWaits()) {
    asked_for_waits_at_ = now;
    for (const auto& [node_id, peer] : state_.peer_marks.present()) {
      Ask(node_id);
      links_.at(node_id).not_before = now;
    }
  }
  if (state_.waits.size() > 0) AskForSyncs(now);
  next_call_ = absl::InfiniteFuture();
  for (auto& [node_id, link] : links_) {
    if (!link.due.has_value() || link.conversation.call_count() > 0) continue;
    if (state_.peer_marks.Find(node_id) == nullptr) continue;
    if (now >= link.not_before || IsBetweenLeaders(state_)) {
      Send(node_id, link, now);
    } else {
      next_call_ = std::min(next_call_, link.not_before);
    }
  }
}

void HeartbeatExchange::AskForSyncs(absl::Time now) {
  for (auto& [node_id, link] : links_) {
    const gossip::PeerMarks::Peer* const peer = state_.peer_marks.Find(node_id);
    if (peer == nullptr || link.conversation.call_count() > 0) continue;
    // A call that has failed is repeated only after kAskPause.
    if (peer->marks == link.sync_asked_at || !state_.waits.NeedSyncOf(*peer)) continue;
    Ask(node_id);
    link.sync_asked_at = peer->marks;
    link.not_before = now;
  }
}

void HeartbeatExchange::Send(gossip::NodeId node_id, Link& link, absl::Time now) {
  const int turn_count = state_.gossiper.turn_count();
  link.not_before = now + (turn_count - 1) * std::min(kDistancePerTurn, state_.interval() / 10);
  AskStandingRequest request = *std::exchange(link.due, absl::nullopt);
  request.missed = link.missed;
  request.wants_sync = state_.waits.NeedSyncOf(*state_.peer_marks.Find(node_id));
  request.has_news |= std::exchange(link.has_lost_news, false);
  const storage::Lsn lsn = request.missed.hlc == 0 ? 0 : state_.store.ExposedLsn();
  link.conversation.Call(
      RouteTo(*state_.members().Find(node_id), state_.options.call_timeout, lsn), request,
      [this, node_id, turn_count, request,
       is_retry = link.is_retry](const Reply<AskStandingResponse>& reply) {
        Link& called = links_.at(node_id);
        // A failure is for the next exchange of roots to judge.
        if (reply.response.ok()) {
          if (called.missed == request.missed) called.missed = {};
          OnHeartbeat(node_id, reply.call_id, reply.response->heartbeat, reply.at);
        } else if (turn_count > 1) {
          called.has_lost_news = request.has_news;
          // Else retries and exchanges would set each other off for as long as the calls fail.
          if (is_retry) return;
          state_.gossiper.HurryExchange(*state_.members().Find(node_id), reply.at.now);
        }
      });
}

absl::Time HeartbeatExchange::next_tick() const { return std::min(NextForWaits(), next_call_); }

absl::Time HeartbeatExchange::NextForWaits() const {
  return std::max(state_.waits.oldest() + kAskPause,
                  asked_for_waits_at_ + state_.gossiper.turn_count() * kAskPause);
}

void HeartbeatExchange::OnMembersChanged() {
  std::erase_if(links_,
                [this](const auto& link) { return state_.members().Find(link.first) == nullptr; });
}

void HeartbeatExchange::OnHeartbeat(gossip::NodeId node_id, CallId call_id,
                                    gossip::Heartbeat heartbeat, const Moment& at) {
  const absl::Time now = at.now;
  state_.has_changed = true;
  for (const base::Version& head : heartbeat.heads) NoteVersion(node_id, head, at.wall, state_);
  Link& link = links_.try_emplace(node_id, &state_.calls).first->second;
  if (link.stuck.Observe(heartbeat.busy_step, now)) heartbeat.progress.cannot_lead = true;
  // So the loss of a member, or its return, spreads faster than each node's own turns come.
  if (state_.gossiper.turn_count() > 1) {
    for (const gossip::Member* const member : state_.peer_marks.SeenOtherwise(heartbeat)) {
      state_.gossiper.HurryExchange(*member, now);
    }
  }
  const gossip::PeerMarks::Heard heard = state_.peer_marks.OnHeartbeat(node_id, call_id, heartbeat);
  if (heard == gossip::PeerMarks::Heard::kIgnored) return;
  state_.debt.OnHeartbeat(heartbeat, call_id, now);
  // A floor above this node's stable mark may stand for own writes that the peer never got. And
  // a non-voter may be cut off, removed and made to discard together with this node.
  if (heartbeat.heads.floor() <= state_.store.ledger().stable() &&
      state_.members().Find(node_id)->role == gossip::MemberRole::kVoter) {
    state_.store.floors().NoteConfirmed(heartbeat.heads.Of(state_.store.engine().actor()));
  }
  epochs_.OnTold(*state_.members().Find(node_id), heartbeat.progress);
  if (heard == gossip::PeerMarks::Heard::kFirst) {
    state_.last_meeting = now;
    state_.plan.OnMet(node_id, heartbeat.heads);
    Ask(node_id).has_news = true;
  }
  // Among few members, the peer's own next exchange tells it as soon.
  if (state_.gossiper.turn_count() > 1) Retry(node_id);
  // Exchanges come a little sooner or later than the cycle says, and a push may have had to wait
  // for the answer to the one before it.
  const absl::Duration patience =
      state_.gossiper.cycle() * 3 / 4 + state_.members().Find(node_id)->round_trip;
  state_.plan.OnHeads(node_id, heartbeat.heads, now, patience);
  state_.plan.Want(node_id,
                   state_.waits.WantedFrom(*state_.peer_marks.Find(node_id), now - kAskPause));
}

void HeartbeatExchange::OnPushed(gossip::NodeId node_id, const PushRecordsResponse& response,
                                 absl::Time wall) {
  for (const gossip::Superseded& superseded : response.superseded) {
    state_.waits.NoteSuperseded(superseded);
    NoteVersion(node_id, superseded.by, wall, state_);
  }
  const absl::Duration ahead =
      absl::FromUnixMillis(static_cast<int64_t>(response.trusted_clock_ms)) - wall;
  if (response.trusted_clock_ms != 0 && ahead > state_.options.clock_skew_max) {
    const std::string& endpoint = state_.members().Find(node_id)->endpoint;
    state_.clock.Change(
        [&](gossip::ClockStanding& clock) { clock.OnTrustedTime(endpoint, ahead); });
  }
  const base::Version mark{response.mark, state_.store.engine().actor()};
  if (state_.peer_marks.OnMark(node_id, response.actor, mark, response.lsn)) {
    if (!response.is_unsynced) state_.peer_marks.OnSynced(node_id, mark);
    state_.store.keeper().set_others(state_.peer_marks.Others());
  } else {
    Ask(node_id);
  }
}

void HeartbeatExchange::OnGap(gossip::NodeId node_id) {
  const base::ActorId actor = state_.store.engine().actor();
  Ask(node_id);
  links_.at(node_id).missed = {state_.store.ledger().Of(actor), actor};
}

void HeartbeatExchange::TellAll() {
  for (const auto& [node_id, peer] : state_.peer_marks.present()) Ask(node_id).has_news = true;
}

AskStandingRequest& HeartbeatExchange::Ask(gossip::NodeId node_id) {
  Link& link = links_.try_emplace(node_id, &state_.calls).first->second;
  link.is_retry = false;
  return link.due.has_value() ? *link.due : link.due.emplace();
}

void HeartbeatExchange::Retry(gossip::NodeId node_id) {
  Link& link = links_.try_emplace(node_id, &state_.calls).first->second;
  if (link.due.has_value() || link.conversation.call_count() > 0) return;
  if (!link.has_lost_news && link.missed.hlc == 0) return;
  link.due.emplace();
  link.is_retry = true;
}

gossip::Heartbeat HeartbeatExchange::Own(gossip::Token heads) const {
  ReplicaStore& store = state_.store;
  const std::shared_ptr<const ClusterView> view = state_.view.Get();
  gossip::Heartbeat heartbeat = view->heartbeat;
  // The protocol path publishes no view while it waits for the disk.
  heartbeat.busy_step = state_.busy_step;
  heartbeat.progress.disk = store.disk().state();
  const gossip::Fitness of_disk{gossip::ConditionsOf(heartbeat.progress.disk), view->relieved};
  heartbeat.progress.cannot_lead |= !of_disk.Can(gossip::Duty::kLead);
  // The node may have served the state transfer of a new epoch before it had all that `heads`
  // cover.
  if (store.scope().epoch != heartbeat.progress.epoch) heartbeat.votes = false;
  // Asked first: a write that ends in between is among what is held.
  const bool is_writing = !store.order().is_idle();
  heartbeat.ahead = store.ledger().Held();
  if (is_writing)
    heartbeat.ahead.Add(base::Version{heads.Of(heartbeat.actor) + 1, heartbeat.actor});
  for (const base::Version& head : heads) heartbeat.ahead.RemoveThrough(head);
  heartbeat.heads = std::move(heads);
  heartbeat.others = store.keeper().others();
  heartbeat.lsn = store.ToldLsn();
  heartbeat.is_unsynced = store.ShowsUnsynced();
  heartbeat.needs_repair = heartbeat.needs_repair || store.is_damaged();
  return heartbeat;
}

AskStandingResponse HeartbeatExchange::Answer(gossip::NodeId caller,
                                              const AskStandingRequest& request) {
  if (request.has_news || request.missed.hlc != 0) {
    absl::MutexLock lock(&mutex_);
    if (asked_.size() < kCallersMax) {
      AskStandingRequest& asked = asked_[caller];
      asked = {.has_news = asked.has_news || request.has_news,
               .missed = std::max(asked.missed, request.missed)};
      state_.is_tick_due = true;
    }
  }
  gossip::Heartbeat own = Own(state_.store.ledger().heads());
  // Replica::Answer holds such an answer back until the log is synced.
  if (request.wants_sync) own.is_unsynced = false;
  return {.heartbeat = std::move(own)};
}

}  // namespace slipstream::node
