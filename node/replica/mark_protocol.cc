#include "node/replica/mark_protocol.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/status_macros.h"
#include "gossip/marks/cluster_view.h"
#include "node/replica/peer_answer.h"

namespace slipstream::node {
namespace {

// A wait that pushes have not ended after so long makes the node ask its peers, and again so often.
constexpr absl::Duration kAskPause = absl::Milliseconds(25);
// After a member has come: until all have connected to it, and it has made a short round.
constexpr absl::Duration kFormingTime = absl::Seconds(2);
constexpr int kOrphanIntervals = 2;
constexpr int kStrangerIntervals = 10;
// Callers that are remembered; more are not members.
constexpr size_t kCallersMax = 256;

// Whether peers need not hear of the change from `before` to `after` at once.
bool IsNoNews(const gossip::Standing& before, const gossip::Standing& after) {
  const auto is_same = [](const gossip::Sighting& left, const gossip::Sighting& right) {
    return left.node_id == right.node_id && left.is_reachable == right.is_reachable &&
           left.is_rolled_back == right.is_rolled_back;
  };
  return before.votes == after.votes && before.member_count == after.member_count &&
         std::equal(before.others.begin(), before.others.end(), after.others.begin(),
                    after.others.end(), is_same);
}

}  // namespace

MarkProtocol::MarkProtocol(ReplicaStore* store, const ReplicaOptions* options,
                           const gossip::Gossip* gossip, CallId* last_call_id)
    : store_(*store),
      options_(*options),
      gossip_(*gossip),
      last_call_id_(*last_call_id),
      actor_(store->engine().actor()),
      roster_(store->engine().node_id(), &store->ledger(), store->keeper().others()),
      round_(&roster_, &store->ledger()),
      plan_(&roster_, &store->ledger(), &round_),
      waits_(actor_, &roster_, &store->ledger()),
      arrival_(actor_, &roster_, &store->ledger(), &round_) {}

void MarkProtocol::Advance(absl::Time now, Outbox& outbox) {
  forming_until_ = std::min(forming_until_, now + kFormingTime);
  TakeInbox(now);
  if (std::erase_if(strangers_, [now](const auto& each) { return each.second < now; }) > 0)
    must_review_ = true;
  if (std::exchange(must_review_, false) || now >= arrival_.next_review()) Review(now);
  while (pass_.has_value() && now >= pass_rests_until_) {
    absl::optional<PeerRequest> request = pass_->Next(last_call_id_ + 1);
    if (!request.has_value()) break;
    // The peer keeps nothing of what a pass says, so that need not be durable.
    Send(pass_endpoint_, *std::move(request), 0, outbox);
  }
  const size_t count_before = waits_.size();
  waits_.Settle(
      now, [this](gossip::Level level) { return Check(level); }, outbox.answers);
  wait_count_ -= count_before - waits_.size();
  if (now >= std::max(waits_.oldest(), asked_for_waits_at_) + kAskPause) {
    asked_for_waits_at_ = now;
    for (const auto& [endpoint, member] : roster_.members()) Ask(endpoint);
  }
  SendAsks(outbox);
  store_.feed().Wake();
}

absl::Time MarkProtocol::next_tick() const {
  return std::min({waits_.next_deadline(), arrival_.next_review(),
                   std::max(waits_.oldest(), asked_for_waits_at_) + kAskPause});
}

void MarkProtocol::TakeInbox(absl::Time now) {
  if (!is_due_.exchange(false)) return;
  absl::MutexLock lock(&mutex_);
  for (gossip::Wait& wait : new_waits_) waits_.Add(std::move(wait), now);
  new_waits_.clear();
  if (timeout_max_ != absl::InfiniteDuration())
    waits_.EndBy(now + timeout_max_ + 2 * view_.round_trip_max);
  for (const auto& [endpoint, member] : roster_.members()) {
    const auto asked = asked_.find(member.contact.node_id);
    if (asked == asked_.end()) continue;
    if (asked->second.has_news) Ask(endpoint);
    plan_.Want(endpoint, {asked->second.missed});
    must_review_ = true;
  }
  asked_.clear();
}

void MarkProtocol::OnPeersChanged(absl::Time now) {
  std::vector<gossip::Contact> contacts;
  for (gossip::PeerIndex index = 0; index < gossip_.peer_count(); ++index) {
    const gossip::PeerView& peer = gossip_.peer(index);
    // Also while the way to itself fails.
    if (peer.summary.has_value() && peer.summary->actor == actor_) continue;
    contacts.push_back({.endpoint = peer.endpoint,
                        .node_id = peer.summary.has_value() ? peer.summary->node_id : 0,
                        .is_tried = peer.state != gossip::PeerState::kUnknown,
                        .is_reachable = peer.state == gossip::PeerState::kReachable,
                        .round_trip = peer.round_trip});
    strangers_.erase(contacts.back().node_id);
  }
  roster_.SetMembers(contacts);
  std::erase_if(links_,
                [this](const auto& link) { return roster_.members().count(link.first) == 0; });
  must_review_ = true;
  Publish(now);
}

void MarkProtocol::OnCalled(uint64_t node_id, absl::Duration interval, absl::Time now) {
  const auto& members = roster_.members();
  const auto member = std::find_if(members.begin(), members.end(), [node_id](const auto& each) {
    return each.second.contact.node_id == node_id;
  });
  if (member != members.end() && member->second.standing.has_value()) return;
  if (strangers_.count(node_id) == 0) forming_until_ = now + kFormingTime;
  if (member == members.end() && strangers_.size() < kCallersMax) {
    strangers_[node_id] = now + kStrangerIntervals * std::max(interval, gossip_.interval());
  }
  must_review_ = true;
}

void MarkProtocol::OnStanding(const std::string& endpoint, CallId call_id,
                              const absl::optional<gossip::Standing>& standing, absl::Time now) {
  must_review_ = true;
  const gossip::Roster::Heard heard = roster_.OnStanding(endpoint, call_id, standing);
  if (heard == gossip::Roster::Heard::kIgnored) return;
  NoticeRollBack(*standing);
  if (heard == gossip::Roster::Heard::kFirst) {
    forming_until_ = now + kFormingTime;
    plan_.Forget(endpoint);
    plan_.Want(endpoint, standing->heads);
    arrival_.OnMet(endpoint, standing->heads);
    Ask(endpoint).has_news = true;
  }
  // Exchanges come a little sooner or later than the interval says, and a push may have had to wait
  // for the answer to the one before it.
  plan_.OnHeads(endpoint, standing->heads, now, gossip_.interval() * 3 / 4 + RoundTripTo(endpoint));
  plan_.Want(endpoint, waits_.WantedFrom(roster_.members().at(endpoint), now - kAskPause));
}

void MarkProtocol::NoticeRollBack(const gossip::Standing& theirs) {
  for (const gossip::Sighting& sighting : theirs.others) {
    if (was_rolled_back_ || sighting.node_id != store_.engine().node_id()) continue;
    const bool knew_more = sighting.actor != actor_ && sighting.lsn > store_.keeper().opened_lsn();
    if (!knew_more && !sighting.is_rolled_back) continue;
    was_rolled_back_ = true;
    store_.ledger().set_doubt(gossip::Doubt::kRolledBack);
  }
}

void MarkProtocol::OnPushed(const std::string& endpoint, const PushRecordsResponse& response) {
  for (const gossip::Superseded& superseded : response.superseded)
    waits_.NoteSuperseded(superseded);
  if (roster_.OnMark(endpoint, response.actor, {response.mark, actor_}, response.lsn)) {
    store_.keeper().set_others(roster_.Others());
  } else {
    Ask(endpoint);
  }
}

void MarkProtocol::OnGap(const std::string& endpoint) {
  Ask(endpoint).missed = {store_.ledger().Of(actor_), actor_};
}

void MarkProtocol::OnReply(CallId call_id, absl::StatusOr<PeerResponse> response,
                           const WireBytes& bytes, absl::Time now, absl::Time wall) {
  if (pass_.has_value() && pass_->Awaits(call_id)) {
    const bool is_answered = response.ok();
    const absl::Status status = is_answered
                                    ? pass_->OnResponse(call_id, *std::move(response), bytes, wall)
                                    : pass_->OnNoResponse(call_id, response.status());
    if (is_answered) arrival_.OnPassAnswered(pass_endpoint_, status);
    if (!status.ok() || pass_->is_complete()) return EndPass(status, now);
    // The peer is still at work on that call. Several nodes that ask again at once keep it late.
    if (!is_answered) pass_rests_until_ = now + gossip_.interval() / 2;
    return;
  }
  for (auto& [endpoint, link] : links_) {
    if (link.call_id != call_id) continue;
    link.call_id = 0;
    // A failure is for the next exchange of roots to judge, which also brings what was missed.
    const auto* told = response.ok() ? std::get_if<AskStandingResponse>(&*response) : nullptr;
    if (told != nullptr) OnStanding(endpoint, call_id, told->standing, now);
  }
}

AskStandingRequest& MarkProtocol::Ask(const std::string& endpoint) {
  absl::optional<AskStandingRequest>& due = links_[endpoint].due;
  return due.has_value() ? *due : due.emplace();
}

void MarkProtocol::TellAll() {
  for (const auto& [endpoint, member] : roster_.members()) Ask(endpoint).has_news = true;
}

void MarkProtocol::SendAsks(Outbox& outbox) {
  for (const auto& [endpoint, member] : roster_.members()) {
    Link& link = links_[endpoint];
    if (!link.due.has_value() || link.call_id != 0 || !member.standing.has_value()) continue;
    const AskStandingRequest request = *std::exchange(link.due, absl::nullopt);
    Send(endpoint, request, request.missed.hlc == 0 ? 0 : store_.ExposedLsn(), outbox);
    link.call_id = last_call_id_;
  }
}

void MarkProtocol::Send(const std::string& endpoint, PeerRequest request, storage::Lsn release_lsn,
                        Outbox& outbox) {
  outbox.calls.push_back(
      {.call_id = ++last_call_id_,
       .endpoint = endpoint,
       .request = std::move(request),
       .release_lsn = release_lsn,
       .timeout = gossip::TimeoutOver(RoundTripTo(endpoint), options_.call_timeout)});
}

absl::Duration MarkProtocol::RoundTripTo(const std::string& endpoint) const {
  return roster_.members().at(endpoint).contact.round_trip;
}

void MarkProtocol::Review(absl::Time now) {
  if (pass_.has_value()) {
    const auto source = roster_.members().find(pass_endpoint_);
    if (source == roster_.members().end() || !source->second.standing.has_value()) {
      EndPass(absl::UnavailableError("the peer is gone"), now);
    }
  }
  round_.Review(
      now, strangers_.empty() ? kOrphanIntervals * gossip_.interval() : absl::InfiniteDuration());
  if (!pass_.has_value()) BeginPass(now);
  arrival_.Review(now);
  Publish(now);
}

void MarkProtocol::BeginPass(absl::Time now) {
  absl::optional<std::string> endpoint =
      plan_.NextHealer(store_.is_damaged(), now, gossip_.interval());
  const Pass::Scope scope = endpoint.has_value() ? Pass::Scope::kAll : Pass::Scope::kUncovered;
  if (!endpoint.has_value()) endpoint = plan_.Next(now);
  if (!endpoint.has_value()) return;
  pass_.emplace(&store_, *roster_.members().at(*endpoint).standing, scope, LimitsOf(options_));
  pass_endpoint_ = *endpoint;
  pass_round_ = round_.number();
}

void MarkProtocol::EndPass(const absl::Status& status, absl::Time now) {
  RepairStats traffic = pass_->traffic();
  pass_.reset();
  must_review_ = true;
  plan_.OnEnded(pass_endpoint_, status, now, gossip_.interval());
  if (status.ok()) {
    round_.OnPassed(pass_endpoint_, pass_round_);
    TellAll();
    if (traffic.received_record_count == 0) return;
    traffic.session_count = traffic.pass_count = 1;
  } else {
    traffic.failed_session_count = 1;
  }
  absl::MutexLock lock(&mutex_);
  pass_stats_.Add(traffic);
}

void MarkProtocol::Publish(absl::Time now) {
  View view{.standing = {.node_id = store_.engine().node_id(),
                         .actor = actor_,
                         .opened_lsn = store_.keeper().opened_lsn(),
                         .votes = store_.ledger().votes(),
                         .was_rolled_back = was_rolled_back_,
                         .is_catching_up = pass_.has_value(),
                         .needs_repair = plan_.IsStuck(),
                         .has_strangers = !strangers_.empty(),
                         .member_count = static_cast<uint32_t>(roster_.member_count()),
                         .others = roster_.Others()},
            .voters = {.member_count = roster_.member_count(), .has_self = roster_.votes()},
            .versions = roster_.CheckVersions(),
            .levels = {absl::OkStatus(), roster_.Check(gossip::Level::kQuorum),
                       roster_.Check(gossip::Level::kAll)},
            .is_forming = now < forming_until_,
            .awaited = arrival_.awaited()};
  for (const auto& [endpoint, member] : roster_.members()) {
    view.round_trip_max = std::max(view.round_trip_max, member.contact.round_trip);
    if (roster_.Votes(member)) view.voters.peers[endpoint] = member.standing->actor;
  }
  store_.ledger().set_alone(roster_.members().empty() && strangers_.empty());
  store_.keeper().set_others(view.standing.others);
  store_.feed().SetView(gossip::ViewOf(roster_));
  absl::MutexLock lock(&mutex_);
  if (!IsNoNews(view_.standing, view.standing)) TellAll();
  view_ = std::move(view);
}

uint64_t MarkProtocol::EstimateUnmoved(const std::string& endpoint) const {
  return pass_.has_value() && endpoint == pass_endpoint_ ? pass_->EstimateUnmoved() : 0;
}

gossip::Standing MarkProtocol::OwnStanding(gossip::Token heads) const {
  gossip::Standing standing;
  {
    absl::MutexLock lock(&mutex_);
    standing = view_.standing;
  }
  // Asked first: a write that ends in between is among what is held.
  const bool is_writing = !store_.order().is_idle();
  standing.ahead = store_.ledger().Held();
  if (is_writing) standing.ahead.Add(base::Version{heads.Of(actor_) + 1, actor_});
  for (const base::Version& head : heads) standing.ahead.RemoveThrough(head);
  standing.heads = std::move(heads);
  standing.others = store_.keeper().others();
  standing.lsn = store_.ToldLsn();
  standing.needs_repair = standing.needs_repair || store_.is_damaged();
  return standing;
}

void MarkProtocol::OnAsked(uint64_t node_id, const AskStandingRequest& request) {
  if (!request.has_news && request.missed.hlc == 0) return;
  absl::MutexLock lock(&mutex_);
  if (asked_.size() >= kCallersMax) return;
  AskStandingRequest& asked = asked_[node_id];
  asked = {.has_news = asked.has_news || request.has_news,
           .missed = std::max(asked.missed, request.missed)};
  is_due_ = true;
}

void MarkProtocol::Await(gossip::Wait wait) {
  absl::MutexLock lock(&mutex_);
  new_waits_.push_back(std::move(wait));
  ++wait_count_;
  is_due_ = true;
}

void MarkProtocol::LimitWaits(absl::Duration timeout) {
  absl::MutexLock lock(&mutex_);
  timeout_max_ = timeout;
  is_due_ = true;
}

absl::Status MarkProtocol::Check(gossip::Level level) const {
  if (level == gossip::Level::kOne) return absl::OkStatus();
  absl::MutexLock lock(&mutex_);
  return view_.levels[static_cast<size_t>(level)];
}

absl::Status MarkProtocol::CheckVersions() const {
  absl::MutexLock lock(&mutex_);
  return view_.versions;
}

absl::StatusOr<Voters> MarkProtocol::VotersFor(gossip::Level level) const {
  absl::MutexLock lock(&mutex_);
  SLIP_RETURN_IF_ERROR(view_.levels[static_cast<size_t>(level)]);
  return view_.voters;
}

bool MarkProtocol::is_forming() const {
  absl::MutexLock lock(&mutex_);
  return view_.is_forming;
}

std::string MarkProtocol::AwaitedForArrival() const {
  absl::MutexLock lock(&mutex_);
  return view_.awaited;
}

absl::Duration MarkProtocol::round_trip_max() const {
  absl::MutexLock lock(&mutex_);
  return view_.round_trip_max;
}

RepairStats MarkProtocol::pass_stats() const {
  absl::MutexLock lock(&mutex_);
  return pass_stats_;
}

}  // namespace slipstream::node
