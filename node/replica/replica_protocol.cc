#include "node/replica/replica_protocol.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/status/status.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/clock_check.h"
#include "gossip/marks/level.h"
#include "gossip/marks/majority_view.h"
#include "merkle/reconcile_message.h"
#include "node/replica/peer_answer.h"

namespace slipstream::node {
namespace {

// After a member has come: until all have connected to it, and it has made a short round.
constexpr absl::Duration kFormingTime = absl::Seconds(2);
// So long an orphan waits for its actor to be heard of.
constexpr int kOrphanIntervals = 2;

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

ReplicaProtocol::ReplicaProtocol(ReplicaStore* store, const ReplicaOptions& options,
                                 base::Random* rng)
    : state_{.store = *store, .options = options, .rng = *rng} {
  SetPeers(options.peers, absl::InfinitePast());
}

void ReplicaProtocol::Tick(absl::Time now, Outbox& outbox) {
  // Cleared before anything is looked at: what comes meanwhile sets it again.
  state_.is_tick_due = false;
  roots_.Tick(now);
  standings_.Tick();
  waiter_.Tick(now);
  Advance(now, outbox);
}

absl::Time ReplicaProtocol::next_tick() const {
  // As after SetPeers. A node without peers has no exchange that would bring the review about.
  if (state_.has_changed) return absl::InfinitePast();
  return std::min({roots_.next_tick(), standings_.next_tick(), repairer_.next_tick(),
                   state_.waits.next_deadline(), state_.arrival.next_review()});
}

void ReplicaProtocol::OnReply(CallId call_id, absl::StatusOr<PeerResponse> response,
                              const WireBytes& bytes, absl::Time now, Outbox& outbox) {
  state_.calls.OnReply(
      {.call_id = call_id, .response = std::move(response), .bytes = bytes, .at = MomentAt(now)});
  Advance(now, outbox);
}

void ReplicaProtocol::SetPeers(const std::vector<std::string>& endpoints, absl::Time now) {
  state_.gossiper.SetEndpoints(endpoints);
  OnMembersChanged();
  state_.newcomers.Tick(now);
  Publish(now);
}

void ReplicaProtocol::OnMembersChanged() {
  state_.roster.OnMembersChanged();
  roots_.OnMembersChanged();
  standings_.OnMembersChanged();
  pusher_.OnMembersChanged();
  repairer_.OnMembersChanged();
  state_.has_changed = true;
}

void ReplicaProtocol::Advance(absl::Time now, Outbox& outbox) {
  state_.last_meeting = std::min(state_.last_meeting, now);
  pusher_.Advance();
  if (now >= state_.arrival.next_review()) state_.has_changed = true;
  // The review comes first, as a step of a repair may take long. A repair that ends calls for
  // another.
  do {
    if (std::exchange(state_.has_changed, false)) Review(now);
    repairer_.Advance(MomentAt(now));
  } while (state_.has_changed);
  waiter_.Advance(now, outbox.answers);
  standings_.Advance(now);
  state_.calls.MoveTo(outbox);
  state_.store.feed().Wake();
}

void ReplicaProtocol::Review(absl::Time now) {
  state_.newcomers.Tick(now);
  state_.round.Review(now, state_.newcomers.any() ? absl::InfiniteDuration()
                                                  : kOrphanIntervals * state_.interval());
  repairer_.BeginCatchUp(now);
  state_.arrival.Review(now);
  Publish(now);
}

void ReplicaProtocol::Publish(absl::Time now) {
  const gossip::Roster& roster = state_.roster;
  ClusterView view{.newcomers = state_.newcomers.List(),
                   .awaited = roster.member_count() == 1 ? "" : state_.arrival.awaited(),
                   .voters = {.member_count = roster.member_count(), .has_self = roster.votes()},
                   .versions = roster.CheckVersions(),
                   .levels = {absl::OkStatus(), roster.Check(gossip::Level::kQuorum),
                              roster.Check(gossip::Level::kAll)},
                   .is_forming = now < state_.last_meeting + kFormingTime,
                   .standing = OwnStanding(),
                   .repairs_with = state_.gossiper.RepairsWith()};
  for (const gossip::Member& member : state_.members().all()) {
    view.members.push_back(StateOf(member, now));
    view.round_trip_max = std::max(view.round_trip_max, member.round_trip);
    const gossip::Roster::Peer* const peer = roster.Find(member);
    if (peer != nullptr && roster.Votes(*peer)) {
      view.voters.peers[member.endpoint] = peer->standing.actor;
    }
  }
  PublishClockError(view.members);
  state_.store.ledger().set_alone(state_.members().others().empty() && !state_.newcomers.any());
  state_.store.keeper().set_others(view.standing.others);
  state_.store.feed().SetView(gossip::ViewOf(roster));
  if (!IsNoNews(state_.view.Get()->standing, view.standing)) standings_.TellAll();
  state_.view.Set(std::move(view));
}

void ReplicaProtocol::PublishClockError(const std::vector<MemberState>& members) {
  std::vector<absl::Duration> differences;
  size_t other_count = 0;
  for (const MemberState& member : members) {
    if (!member.self) ++other_count;
    if (member.reachable && member.clock_ahead.has_value())
      differences.push_back(*member.clock_ahead);
  }
  const absl::Duration error = gossip::OwnClockError(std::move(differences), 1 + other_count);
  has_peers_.store(other_count > 0, std::memory_order_relaxed);
  clock_error_ms_.store(absl::ToInt64Milliseconds(error), std::memory_order_relaxed);
}

MemberState ReplicaProtocol::StateOf(const gossip::Member& member, absl::Time now) const {
  MemberState state{.endpoint = member.endpoint,
                    .self = member.state == gossip::PeerState::kSelf,
                    .reachable = member.is_reachable(),
                    .summary = member.summary,
                    .last_seen = member.last_seen,
                    .error = member.error,
                    .clock_ahead = roots_.ClockAhead(member)};
  if (state_.members().Find(member.node_id()) == &member) {
    repairer_.Describe(member, state);
    // Its greatest HLC tells until when its records are held back.
    const absl::Time until = base::TimeFromHlc(member.summary->hlc) - state_.options.clock_skew_max;
    uint64_t& count = state.held_back_record_count;
    count =
        until <= MomentAt(now).wall ? 0 : std::max(count, pusher_.CountHeldBack(member.node_id()));
    if (count > 0) state.held_back_until = until;
  }
  for (auto* const time : {&state.last_seen, &state.last_agreed_at, &state.differs_since}) {
    if (time->has_value()) *time = MomentAt(**time).wall;
  }
  return state;
}

gossip::Standing ReplicaProtocol::OwnStanding() const {
  ReplicaStore& store = state_.store;
  return {.node_id = store.engine().node_id(),
          .actor = store.engine().actor(),
          .opened_lsn = store.keeper().opened_lsn(),
          .votes = store.ledger().votes(),
          .was_rolled_back = standings_.was_rolled_back(),
          .is_catching_up = repairer_.is_catching_up(),
          .needs_repair = state_.plan.IsStuck(),
          .has_newcomers = state_.newcomers.any(),
          .member_count = static_cast<uint32_t>(state_.roster.member_count()),
          .others = state_.roster.Others()};
}

absl::StatusOr<PeerResponse> ReplicaProtocol::Answer(PeerRequest request, gossip::NodeId caller,
                                                     absl::Time wall) {
  ReplicaStore& store = state_.store;
  const PeerAnswerLimits limits = LimitsOf(state_.options);
  if (const auto* exchange = std::get_if<ExchangeRootsRequest>(&request)) {
    return roots_.Answer(*exchange, wall);
  }
  if (const auto* ask = std::get_if<AskStandingRequest>(&request)) {
    return standings_.Answer(caller, *ask);
  }
  if (const auto* list = std::get_if<ListChangesRequest>(&request)) {
    return AnswerListChanges(store, *list, limits);
  }
  if (const auto* reconcile = std::get_if<merkle::ReconcileRequest>(&request)) {
    return AnswerReconcile(store, *reconcile, limits);
  }
  if (const auto* fetch = std::get_if<FetchRecordsRequest>(&request)) {
    return AnswerFetchRecords(store, *fetch, limits);
  }
  if (const auto* read = std::get_if<ReadVersionsRequest>(&request)) {
    return AnswerReadVersions(store, *read);
  }
  absl::StatusOr<PushRecordsResponse> pushed =
      AnswerPushRecords(store, std::get<PushRecordsRequest>(std::move(request)), limits, wall);
  if (pushed.ok()) pusher_.OnReceived(caller, *pushed);
  waiter_.OnMarksRisen();
  store.feed().Wake();
  return pushed;
}

}  // namespace slipstream::node
