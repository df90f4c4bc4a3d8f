#include "node/replica/standing_exchange.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/version.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/roster.h"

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

}  // namespace

void StandingExchange::Tick() {
  absl::MutexLock lock(&mutex_);
  for (const auto& [node_id, request] : std::exchange(asked_, {})) {
    if (state_.roster.Find(node_id) == nullptr) continue;
    if (request.has_news) Ask(node_id);
    state_.plan.Want(node_id, {request.missed});
    state_.has_changed = true;
  }
}

void StandingExchange::Advance(absl::Time now) {
  if (now >= NextForWaits()) {
    asked_for_waits_at_ = now;
    for (const auto& [node_id, peer] : state_.roster.present()) {
      Ask(node_id);
      links_.at(node_id).not_before = now;
    }
  }
  next_call_ = absl::InfiniteFuture();
  for (auto& [node_id, link] : links_) {
    if (!link.due.has_value() || link.conversation.call_count() > 0) continue;
    if (state_.roster.Find(node_id) == nullptr) continue;
    if (now >= link.not_before || IsBetweenLeaders(state_)) {
      Send(node_id, link, now);
    } else {
      next_call_ = std::min(next_call_, link.not_before);
    }
  }
}

void StandingExchange::Send(gossip::NodeId node_id, Link& link, absl::Time now) {
  const int turn_count = state_.gossiper.turn_count();
  link.not_before = now + (turn_count - 1) * std::min(kDistancePerTurn, state_.interval() / 10);
  AskStandingRequest request = *std::exchange(link.due, absl::nullopt);
  request.missed = link.missed;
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
          OnStanding(node_id, reply.call_id, reply.response->standing, reply.at.now);
        } else if (turn_count > 1) {
          called.has_lost_news = request.has_news;
          // Else retries and exchanges would set each other off for as long as the calls fail.
          if (is_retry) return;
          state_.gossiper.HurryExchange(*state_.members().Find(node_id), reply.at.now);
        }
      });
}

absl::Time StandingExchange::next_tick() const { return std::min(NextForWaits(), next_call_); }

absl::Time StandingExchange::NextForWaits() const {
  return std::max(state_.waits.oldest() + kAskPause,
                  asked_for_waits_at_ + state_.gossiper.turn_count() * kAskPause);
}

void StandingExchange::OnMembersChanged() {
  std::erase_if(links_,
                [this](const auto& link) { return state_.members().Find(link.first) == nullptr; });
}

void StandingExchange::OnStanding(gossip::NodeId node_id, CallId call_id,
                                  const absl::optional<gossip::Standing>& standing,
                                  absl::Time now) {
  state_.has_changed = true;
  // So the loss of a member, or its return, spreads faster than each node's own turns come.
  if (standing.has_value() && state_.gossiper.turn_count() > 1) {
    for (const gossip::Member* const member : state_.roster.Disputed(*standing)) {
      state_.gossiper.HurryExchange(*member, now);
    }
  }
  const gossip::Roster::Heard heard = state_.roster.OnStanding(node_id, call_id, standing);
  if (heard == gossip::Roster::Heard::kIgnored) return;
  NoticeRollBack(*standing);
  // A floor above this node's stable mark may stand for own writes that the peer never got. And
  // a non-voter may be cut off, removed and made to discard together with this node.
  if (standing->heads.floor() <= state_.store.ledger().stable() &&
      state_.members().Find(node_id)->role == gossip::MemberRole::kVoter) {
    state_.store.floors().NoteConfirmed(standing->heads.Of(state_.store.engine().actor()));
  }
  if (standing->membership.has_value())
    epochs_.OnTold(*state_.members().Find(node_id), *standing->membership);
  if (heard == gossip::Roster::Heard::kFirst) {
    state_.last_meeting = now;
    state_.plan.OnMet(node_id, standing->heads);
    state_.arrival.OnMet(node_id, standing->heads);
    Ask(node_id).has_news = true;
  }
  // Among few members, the peer's own next exchange tells it as soon.
  if (state_.gossiper.turn_count() > 1) Retry(node_id);
  // Exchanges come a little sooner or later than the cycle says, and a push may have had to wait
  // for the answer to the one before it.
  const absl::Duration patience =
      state_.gossiper.cycle() * 3 / 4 + state_.members().Find(node_id)->round_trip;
  state_.plan.OnHeads(node_id, standing->heads, now, patience);
  state_.plan.Want(node_id, state_.waits.WantedFrom(*state_.roster.Find(node_id), now - kAskPause));
}

void StandingExchange::NoticeRollBack(const gossip::Standing& theirs) {
  ReplicaStore& store = state_.store;
  for (const gossip::Sighting& sighting : theirs.others) {
    if (was_rolled_back_ || sighting.node_id != store.engine().node_id()) continue;
    const bool knew_more =
        sighting.actor != store.engine().actor() && sighting.lsn > store.keeper().opened_lsn();
    if (!knew_more && !sighting.is_rolled_back) continue;
    was_rolled_back_ = true;
    store.ledger().set_doubt(gossip::Doubt::kRolledBack);
  }
}

void StandingExchange::OnPushed(gossip::NodeId node_id, const PushRecordsResponse& response) {
  for (const gossip::Superseded& superseded : response.superseded) {
    state_.waits.NoteSuperseded(superseded);
  }
  const base::Version mark{response.mark, state_.store.engine().actor()};
  if (state_.roster.OnMark(node_id, response.actor, mark, response.lsn)) {
    state_.store.keeper().set_others(state_.roster.Others());
  } else {
    Ask(node_id);
  }
}

void StandingExchange::OnGap(gossip::NodeId node_id) {
  const base::ActorId actor = state_.store.engine().actor();
  Ask(node_id);
  links_.at(node_id).missed = {state_.store.ledger().Of(actor), actor};
}

void StandingExchange::TellAll() {
  for (const auto& [node_id, peer] : state_.roster.present()) Ask(node_id).has_news = true;
}

AskStandingRequest& StandingExchange::Ask(gossip::NodeId node_id) {
  Link& link = links_.try_emplace(node_id, &state_.calls).first->second;
  link.is_retry = false;
  return link.due.has_value() ? *link.due : link.due.emplace();
}

void StandingExchange::Retry(gossip::NodeId node_id) {
  Link& link = links_.try_emplace(node_id, &state_.calls).first->second;
  if (link.due.has_value() || link.conversation.call_count() > 0) return;
  if (!link.has_lost_news && link.missed.hlc == 0) return;
  link.due.emplace();
  link.is_retry = true;
}

gossip::Standing StandingExchange::Own(gossip::Token heads) const {
  ReplicaStore& store = state_.store;
  gossip::Standing standing = state_.view.Get()->standing;
  // The node may have served the state transfer of a new epoch before it had all that `heads`
  // cover.
  if (store.scope().epoch != standing.membership->epoch) standing.votes = false;
  // Asked first: a write that ends in between is among what is held.
  const bool is_writing = !store.order().is_idle();
  standing.ahead = store.ledger().Held();
  if (is_writing) standing.ahead.Add(base::Version{heads.Of(standing.actor) + 1, standing.actor});
  for (const base::Version& head : heads) standing.ahead.RemoveThrough(head);
  standing.heads = std::move(heads);
  standing.others = store.keeper().others();
  standing.lsn = store.ToldLsn();
  standing.needs_repair = standing.needs_repair || store.is_damaged();
  return standing;
}

AskStandingResponse StandingExchange::Answer(gossip::NodeId caller,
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
  return {.standing = Own(state_.store.ledger().heads())};
}

}  // namespace slipstream::node
