#include "node/replica/standing_exchange.h"

#include <algorithm>
#include <utility>

#include "base/version.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/roster.h"

namespace slipstream::node {
namespace {

// A wait that pushes have not ended after so long makes the node ask its peers, and again so often.
constexpr absl::Duration kAskPause = absl::Milliseconds(25);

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
  if (now >= next_tick()) {
    asked_for_waits_at_ = now;
    for (const auto& [node_id, peer] : state_.roster.present()) Ask(node_id);
  }
  for (auto& [node_id, link] : links_) {
    if (!link.due.has_value() || link.conversation.call_count() > 0) continue;
    if (state_.roster.Find(node_id) == nullptr) continue;
    const AskStandingRequest request = *std::exchange(link.due, absl::nullopt);
    const storage::Lsn lsn = request.missed.hlc == 0 ? 0 : state_.store.ExposedLsn();
    link.conversation.Call(
        RouteTo(*state_.members().Find(node_id), state_.options.call_timeout, lsn), request,
        [this, asked = node_id](const Reply<AskStandingResponse>& reply) {
          // A failure is for the next exchange of roots to judge, which also brings what was
          // missed.
          if (!reply.response.ok()) return;
          OnStanding(asked, reply.call_id, reply.response->standing, reply.at.now);
        });
  }
}

absl::Time StandingExchange::next_tick() const {
  return std::max(state_.waits.oldest(), asked_for_waits_at_) + kAskPause;
}

void StandingExchange::OnMembersChanged() {
  std::erase_if(links_,
                [this](const auto& link) { return state_.members().Find(link.first) == nullptr; });
}

void StandingExchange::OnStanding(gossip::NodeId node_id, CallId call_id,
                                  const absl::optional<gossip::Standing>& standing,
                                  absl::Time now) {
  state_.has_changed = true;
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
  // Exchanges come a little sooner or later than the interval says, and a push may have had to wait
  // for the answer to the one before it.
  const absl::Duration patience =
      state_.interval() * 3 / 4 + state_.members().Find(node_id)->round_trip;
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
  Ask(node_id).missed = {state_.store.ledger().Of(actor), actor};
}

void StandingExchange::TellAll() {
  for (const auto& [node_id, peer] : state_.roster.present()) Ask(node_id).has_news = true;
}

AskStandingRequest& StandingExchange::Ask(gossip::NodeId node_id) {
  Link& link = links_.try_emplace(node_id, &state_.calls).first->second;
  return link.due.has_value() ? *link.due : link.due.emplace();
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
