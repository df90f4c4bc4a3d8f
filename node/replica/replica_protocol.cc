#include "node/replica/replica_protocol.h"

#include <algorithm>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/random.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/clock_check.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/level.h"
#include "gossip/marks/majority_view.h"
#include "gossip/marks/told_conditions.h"
#include "gossip/members/epoch.h"
#include "gossip/members/fitness.h"
#include "gossip/members/leadership.h"
#include "gossip/node_check.h"
#include "merkle/reconcile_message.h"
#include "node/messages/peer_answer.h"
#include "node/messages/peer_messages.h"
#include "node/replica/cluster_view.h"
#include "node/replica/epoch_report.h"
#include "node/replica/protocol_state.h"
#include "node/store/replica_store.h"
#include "node/store/scope.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

// After a member has come: until all have connected to it, and it has made a short round.
constexpr absl::Duration kFormingTime = absl::Seconds(2);
// For so long after a partition, requests that were stuck in it may still arrive.
constexpr absl::Duration kCutOffMemory = absl::Minutes(1);
// So long an orphan waits for its actor to be heard of.
constexpr int kOrphanCycles = 2;

// Returns those of a heartbeat's sightings whose changes all peers are to hear of at once. Among
// many members there would be a storm of calls whenever one comes or goes. That spreads by gossip
// then, unless it is the leader, for whom clients wait.
std::vector<gossip::Sighting> Urgent(std::vector<gossip::Sighting> others,
                                     const ProtocolState& state) {
  if (state.gossiper.turn_count() == 1) return others;
  std::erase_if(others, [&state](const gossip::Sighting& other) {
    return other.node_id != state.epoch.leader.node_id && !other.is_rolled_back;
  });
  return others;
}

// Whether peers need not hear of the change from `before` to `after` at once.
bool IsNoNews(const gossip::Heartbeat& before, const gossip::Heartbeat& after,
              const ProtocolState& state) {
  const std::vector<gossip::Sighting> seen_before = Urgent(before.others, state);
  const std::vector<gossip::Sighting> seen_after = Urgent(after.others, state);
  const auto is_same = [](const gossip::Sighting& left, const gossip::Sighting& right) {
    return left.node_id == right.node_id && left.is_reachable == right.is_reachable &&
           left.is_rolled_back == right.is_rolled_back;
  };
  const auto place_of = [](const gossip::EpochProgress& each) {
    return std::tie(each.cluster_id, each.epoch, each.is_ready, each.is_recovering, each.is_stale,
                    each.is_pooled, each.wants_added, each.wants_removed, each.floor.bounds(),
                    each.troubles, each.cannot_lead, each.rejects_leader, each.sure_term,
                    each.disk);
  };
  return place_of(before.progress) == place_of(after.progress) && before.votes == after.votes &&
         before.member_count == after.member_count &&
         std::equal(seen_before.begin(), seen_before.end(), seen_after.begin(), seen_after.end(),
                    is_same);
}

// Fails if `outsider` is named by a flag, and runs with the node id of a member. The seat has
// followed the one that answered first, and that may have been the copy.
absl::Status CheckNoCopy(const gossip::Member& outsider, const ProtocolState& state) {
  if (outsider.role != gossip::MemberRole::kOutsider || !outsider.is_reachable() ||
      !state.book.IsNamed(outsider.endpoint)) {
    return absl::OkStatus();
  }
  const gossip::Member* const seated = state.members().FindReachable(outsider.node_id());
  if (seated == nullptr || gossip::IsSameRun(*seated->summary, *outsider.summary))
    return absl::OkStatus();
  return gossip::SharedIdError(outsider.endpoint, *outsider.summary, seated->endpoint,
                               *seated->summary);
}

// A node that cannot take the others' writes, or cannot judge their expiry, tells its watchers that
// it is cut off. They then move to another.
gossip::MajorityView ViewForWatchers(const ProtocolState& state, const ClusterView& view) {
  gossip::MajorityView majority = gossip::ViewOf(state.peer_marks);
  const gossip::Fitness fitness{ConditionsOf(state.own), view.relieved};
  if (!fitness.Can(gossip::Duty::kTakeClients) || !fitness.Can(gossip::Duty::kReadExpiring)) {
    majority.reachable_count = majority.is_voter ? 1 : 0;
  }
  return majority;
}

absl::Status CheckUndisputed(const PeerCaller& caller, const ClusterView& view) {
  if (!view.disputed.contains(caller.node_id)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "it does not trust this node's floor, and exchanges no records with it; `slipctl status` "
      "there says more");
}

}  // namespace

ReplicaProtocol::ReplicaProtocol(ReplicaStore* store, const ReplicaOptions& options,
                                 base::Random* rng, decltype(ProtocolState::rewrite) rewrite)
    : state_{.store = *store, .options = options, .rewrite = std::move(rewrite), .rng = *rng} {
  SetPeers(options.peers, absl::InfinitePast());
  confirmer_.OnNewEpoch();
}

void ReplicaProtocol::Tick(absl::Time now, Outbox& outbox) {
  const storage::SharedThread shared("the protocol");
  roots_.FollowClock(now);
  state_.busy_step = ++step_count_;
  // Cleared before anything is looked at: what comes meanwhile sets it again.
  state_.is_tick_due = false;
  debtor_.BeginStep(MomentAt(now));
  epochs_.Tick(now);
  changer_.Tick(now);
  roots_.Tick(now);
  heartbeats_.Tick();
  waiter_.Tick(now);
  forwarder_.Tick(now, waiter_.end());
  Advance(now, outbox);
}

absl::Time ReplicaProtocol::next_tick() const {
  // As after SetPeers. A node without peers has no exchange that would bring the review about.
  if (state_.has_changed) return absl::InfinitePast();
  return std::min({roots_.next_tick(), heartbeats_.next_tick(), pusher_.next_tick(),
                   repairer_.next_tick(), state_.waits.next_deadline(), forwarder_.next_tick(),
                   debtor_.next_tick(), state_.debt.next_review(), next_review()});
}

void ReplicaProtocol::OnReply(CallId call_id, absl::StatusOr<PeerResponse> response,
                              const WireBytes& bytes, absl::Time now, Outbox& outbox) {
  const storage::SharedThread shared("the protocol");
  state_.busy_step = ++step_count_;
  debtor_.BeginStep(MomentAt(now));
  state_.calls.OnReply(
      {.call_id = call_id, .response = std::move(response), .bytes = bytes, .at = MomentAt(now)});
  Advance(now, outbox);
}

void ReplicaProtocol::SetPeers(const std::vector<std::string>& endpoints, absl::Time now) {
  state_.book.set_listed(endpoints);
  seating_.Settle(now);
  state_.has_changed = true;
  state_.newcomers.Tick(now);
  debtor_.Review(MomentAt(now));
  Publish(now);
}

void ReplicaProtocol::OnMembersChanged() {
  state_.peer_marks.OnMembersChanged();
  roots_.OnMembersChanged();
  heartbeats_.OnMembersChanged();
  pusher_.OnMembersChanged();
  repairer_.OnMembersChanged();
  epochs_.OnMembersChanged();
  state_.has_changed = true;
}

bool ReplicaProtocol::Enter(const gossip::Epoch& epoch, gossip::Delivery delivery, absl::Time now) {
  if (!seating_.Enter(epoch, delivery, now)) return false;
  repairer_.OnNewEpoch();
  confirmer_.OnNewEpoch();
  pusher_.OnMembersChanged();
  sure_term_.OnNewEpoch();
  debtor_.Review(MomentAt(now));
  Publish(now);
  return true;
}

void ReplicaProtocol::Advance(absl::Time now, Outbox& outbox) {
  state_.last_meeting = std::min(state_.last_meeting, now);
  roots_.FollowClock(now);
  pusher_.Advance(now);
  state_.store.set_transit_bytes(pusher_.memory_bytes() + repairer_.memory_bytes());
  confirmer_.Advance(MomentAt(now));
  if (now >= next_review() || state_.own.disk != state_.store.disk().state() ||
      state_.debt.HasPaidSome())
    state_.has_changed = true;
  // A repair that ends calls for another review.
  do {
    if (std::exchange(state_.has_changed, false)) Review(now);
    repairer_.Advance(MomentAt(now));
  } while (state_.has_changed);
  debtor_.EndStep(MomentAt(now));
  waiter_.Advance(now, outbox.answers);
  forwarder_.Advance(now, outbox.answers);
  heartbeats_.Advance(now);
  changer_.MoveTo(outbox.answers);
  if (auto contacts = contacts_.TakeChanged()) outbox.contacts = std::move(contacts);
  state_.calls.MoveTo(outbox);
  outbox.awaits_pushes = state_.waits.size() > 0 || pusher_.has_backlog();
  state_.store.feed().Wake();
  state_.busy_step = 0;
}

void ReplicaProtocol::Review(absl::Time now) {
  state_.newcomers.Tick(now);
  state_.own_endpoint = roots_.OwnEndpoint();
  seating_.Review(now);
  confirmer_.Review();
  sure_term_.Review(now);
  state_.round.Review(now, state_.newcomers.any() ? absl::InfiniteDuration()
                                                  : kOrphanCycles * state_.gossiper.cycle());
  debtor_.Review(MomentAt(now));
  repairer_.BeginCatchUp(now);
  if (TakesPart(state_.phase)) state_.arrival.Review(now);
  if (state_.phase == gossip::Phase::kOutside) state_.arrival.ReviewOutside(now);
  Publish(now);
  // After that, as this node votes on its own proposal by what it has published.
  changer_.Review(now);
}

void ReplicaProtocol::Publish(absl::Time now) {
  const gossip::PeerMarks& peer_marks = state_.peer_marks;
  state_.store.disk().NoteView();
  ReviewClock(now);
  const gossip::Duties relieved = gossip::FindRelief(peer_marks);
  state_.own.cannot_lead =
      !gossip::Fitness{ConditionsOf(state_.own.disk), relieved}.Can(gossip::Duty::kLead) ||
      (state_.epoch.number != 0 && !CanLead(now));
  state_.own.rejects_leader = gossip::RejectsLeader(state_.epoch, peer_marks);
  state_.own.troubles = OwnTroubles(MomentAt(now).wall);
  const gossip::Outlook outlook = changer_.MakeOutlook(now);
  ClusterView view{
      .newcomers = state_.newcomers.List(),
      .gossip_cycle = state_.gossiper.cycle(),
      .gossip_delay = state_.gossiper.cycle() - state_.interval(),
      .awaited = Awaited(),
      .voters = {.member_count = peer_marks.voter_count(),
                 .has_self = peer_marks.votes(),
                 .scope = state_.scope()},
      .levels = {absl::OkStatus(), peer_marks.Check(gossip::Level::kQuorum),
                 peer_marks.Check(gossip::Level::kAll), peer_marks.Check(gossip::Level::kSerial)},
      .is_forming = now < state_.last_meeting + kFormingTime,
      .is_changing = seating_.IsChanging(now),
      .removal = HasLeft(state_.phase) ? seating_.refusal() : absl::OkStatus(),
      .epoch = ReportEpoch(state_, seating_, contacts_, outlook, now),
      .disputed = seating_.disputed(),
      .heartbeat = OwnHeartbeat(),
      .repairs_with = state_.gossiper.RepairsWith(),
      .relieved = relieved};
  debtor_.Describe(now, view);
  for (const gossip::Seat& seat : state_.epoch.seats) view.writers.insert(seat.node_id);
  for (const gossip::Member& member : state_.members().all()) {
    if (const absl::Status copy = CheckNoCopy(member, state_); !copy.ok()) {
      view.members.push_back({.endpoint = member.endpoint,
                              .summary = member.summary,
                              .last_seen = member.last_seen,
                              .error = copy,
                              .role = member.role});
      continue;
    }
    if (!IsListed(member)) continue;
    if (IsSeated(member.role) && member.state != gossip::PeerState::kConflict)
      view.writers.insert(member.node_id());
    view.members.push_back(StateOf(member, now));
    view.round_trip_max = std::max(view.round_trip_max, member.round_trip);
    const gossip::PeerMarks::Peer* const peer = peer_marks.Find(member);
    if (peer != nullptr && peer_marks.Votes(*peer)) {
      view.voters.peers[member.endpoint] = peer->heartbeat.actor;
    }
  }
  // A member that has yet to answer has this id, but so has a caller that does not say who it is.
  view.writers.erase(0);
  PublishLead(outlook, view);
  ReportTroubles(state_, pusher_, MomentAt(now).wall, view);
  state_.store.ledger().set_alone(state_.members().others().empty() && view.removal.ok() &&
                                  !state_.newcomers.any());
  state_.store.keeper().set_others(view.heartbeat.others);
  state_.store.feed().SetView(ViewForWatchers(state_, view));
  if (!IsNoNews(state_.view.Get()->heartbeat, view.heartbeat, state_)) heartbeats_.TellAll();
  const bool is_removed = !view.removal.ok();
  state_.view.Set(std::move(view));
  debtor_.Publish(*state_.view.Get());
  is_removed_ = is_removed;
}

gossip::Troubles ReplicaProtocol::OwnTroubles(absl::Time wall) const {
  gossip::Troubles troubles = state_.store.disk().troubles();
  troubles.has_damaged_keys = state_.store.is_damaged();
  troubles.lacks_records = state_.store.lacks_records();
  troubles.has_unread_pages = state_.store.loss().unread_page_count() != 0;
  troubles.has_wrong_clock = state_.clock.trust() == gossip::ClockStanding::Trust::kWrong;
  // A clock that is behind is told as such.
  const absl::Time right = std::max(wall, wall - state_.clock.error());
  troubles.has_future_versions =
      base::TimeFromHlc(state_.store.engine().last_hlc()) > right + state_.options.clock_skew_max;
  return troubles;
}

bool ReplicaProtocol::CanLead(absl::Time now) const {
  const gossip::ClockState clock{
      .now = MomentAt(now).wall,
      .error = state_.clock.error(),
      .last_hlc = std::max(state_.store.engine().last_hlc(), state_.own.window_end)};
  return gossip::CanLead(state_.own, state_.peer_marks) &&
         state_.store.members().save_error().ok() &&
         (!has_peers() || gossip::CheckClock(clock, state_.options.clock_skew_max).ok());
}

void ReplicaProtocol::PublishLead(const gossip::Outlook& outlook, ClusterView& view) const {
  view.serial_route = gossip::FindSerialRoute(outlook);
  if (view.serial_route.kind != gossip::SerialRoute::Kind::kLeader) return;
  view.epoch.leader = state_.epoch.LeaderSeat()->name;
  view.epoch.leads = view.serial_route.next == outlook.own.summary.node_id;
  if (view.epoch.leads && state_.own.is_ready && view.Check(gossip::Level::kSerial).ok()) {
    view.lead = state_.window.lead();
  }
}

std::string ReplicaProtocol::Awaited() const {
  const gossip::EpochProgress& own = state_.own;
  if (own.is_applying && state_.phase == gossip::Phase::kOutside) return "it has asked to join";
  if (HasLeft(state_.phase) || state_.peer_marks.member_count() == 1) return "";
  return state_.arrival.awaited();
}

bool ReplicaProtocol::IsListed(const gossip::Member& member) const {
  if (IsSeated(member.role) || member.is_self || member.state == gossip::PeerState::kConflict)
    return true;
  const std::vector<std::string> unknown = state_.book.Unknown();
  return std::count(unknown.begin(), unknown.end(), member.endpoint) != 0;
}

// Only voters judge a clock: the non-voters of a site may all come up with the same wrong time.
void ReplicaProtocol::ReviewClock(absl::Time now) {
  const gossip::Seat* const seat = state_.epoch.SeatOf(state_.store.engine().node_id());
  gossip::Jury jury{.is_voter = seat == nullptr || seat->role != gossip::MemberRole::kNonVoter};
  bool has_peers = false;
  bool reaches_peer = false;
  size_t sound_count = 0;
  for (const gossip::Member& member : state_.members().all()) {
    if (member.is_self) continue;
    if (!IsListed(member) && CheckNoCopy(member, state_).ok()) continue;
    has_peers = true;
    reaches_peer = reaches_peer || member.is_reachable();
    if (member.role != gossip::MemberRole::kVoter) continue;
    ++jury.voter_count;
    if (!member.is_reachable()) continue;
    jury.reachable.push_back(member.endpoint);
    // Its clock may be ahead still, so it is held against this node's.
    const absl::Time version = base::TimeFromHlc(member.summary->hlc);
    sound_count += version <= MomentAt(now).wall + state_.options.clock_skew_max ? 1 : 0;
  }
  state_.clock.set_has_peers(has_peers);
  state_.clock.Change([&](gossip::ClockStanding& clock) {
    clock.Judge(jury, now);
    clock_review_ = clock.next_review();
  });
  has_peers_.store(has_peers, std::memory_order_relaxed);
  is_cut_off_.store(!jury.is_voter && !state_.peer_marks.ReachesVoter(), std::memory_order_relaxed);
  has_sound_majority_ = 2 * sound_count > state_.peer_marks.voter_count();
  has_reached_peer_ = has_reached_peer_ || reaches_peer;
  if (has_reached_peer_ && !reaches_peer) cut_off_at_ = now;
  was_cut_off_lately_.store(has_reached_peer_ && now - cut_off_at_ < kCutOffMemory,
                            std::memory_order_relaxed);
}

MemberState ReplicaProtocol::StateOf(const gossip::Member& member, absl::Time now) const {
  MemberState state{.endpoint = member.endpoint,
                    .self = member.is_self,
                    .reachable = member.is_reachable(),
                    .summary = member.summary,
                    .last_seen = member.last_seen,
                    .error = member.error,
                    .clock_ahead = state_.clock.AheadOf(member.endpoint)};
  ReportSeat(state_, member, state);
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

gossip::Heartbeat ReplicaProtocol::OwnHeartbeat() const {
  ReplicaStore& store = state_.store;
  return {
      .node_id = store.engine().node_id(),
      .actor = store.engine().actor(),
      .opened_lsn = store.keeper().opened_lsn(),
      .votes = state_.peer_marks.has_epoch() ? state_.peer_marks.votes() : store.ledger().votes(),
      .was_rolled_back = seating_.was_rolled_back(),
      .is_catching_up = repairer_.is_catching_up(),
      .needs_repair = state_.plan.IsStuck(),
      .has_newcomers = state_.newcomers.any(),
      .member_count = static_cast<uint32_t>(state_.peer_marks.member_count()),
      .others = state_.peer_marks.Others(),
      .progress = state_.own};
}

absl::StatusOr<PeerResponse> ReplicaProtocol::Answer(PeerRequest request, const PeerCaller& caller,
                                                     absl::Time wall) {
  if (state_.store.must_reopen())
    return absl::UnavailableError("it is opening its data directory again");
  if (const auto* exchange = std::get_if<ExchangeRootsRequest>(&request)) {
    return roots_.Answer(*exchange, wall);
  }
  if (const auto* ask = std::get_if<AskStandingRequest>(&request)) {
    pusher_.OnAsked();
    return heartbeats_.Answer(caller.node_id, *ask);
  }
  if (const auto* choose = std::get_if<ChooseEpochRequest>(&request)) {
    if (choose->ballot.round != 0) SLIP_RETURN_IF_ERROR(CheckUndisputed(caller, *view()));
    return epochs_.Answer(*choose);
  }
  if (const auto* confirm = std::get_if<ConfirmRequest>(&request)) {
    return confirmer_.Answer(*confirm, caller.scope.value_or(Scope()), wall);
  }
  if (std::holds_alternative<ForwardRequest>(request)) {
    return absl::UnimplementedError("forwarded calls are answered by the service");
  }

  // Before and after: an answer is then true of one epoch, and one floor.
  const bool is_push = std::holds_alternative<PushRecordsRequest>(request);
  const Asks asks = is_push ? Asks::kToWrite : Asks::kToRead;
  SLIP_RETURN_IF_ERROR(CheckCaller(caller, asks));
  const bool only_looks = std::holds_alternative<ReadVersionsRequest>(request);
  if (is_push || (state_.store.scope().epoch == 0 && !only_looks)) {
    SLIP_RETURN_IF_ERROR(state_.store.members().EndPristine());
  }
  SLIP_ASSIGN_OR_RETURN(PeerResponse response, AnswerInScope(std::move(request), caller, wall));
  SLIP_RETURN_IF_ERROR(CheckCaller(caller, asks));
  return response;
}

absl::Status ReplicaProtocol::CheckCaller(const PeerCaller& caller, Asks asks) const {
  const std::shared_ptr<const ClusterView> view = state_.view.Get();
  if (caller.scope.has_value()) {
    const Scope& scope = *caller.scope;
    SLIP_RETURN_IF_ERROR(state_.store.CheckScope(scope));
    if (scope.epoch != view->epoch.number) return ScopeChanged("this node is entering the epoch");
    if (scope.floor.has_value() && !scope.pools && state_.store.floors().is_stale())
      return ScopeChanged("this node is stale");
  }
  SLIP_RETURN_IF_ERROR(CheckUndisputed(caller, *view));
  if (caller.scope.has_value() && view->heartbeat.progress.brings_keys &&
      view->epoch.role == gossip::MemberRole::kOutsider) {
    return absl::FailedPreconditionError(
        "it keeps its keys to itself until it is added to its cluster");
  }
  if (asks == Asks::kToRead) return absl::OkStatus();
  if (state_.store.members().saved()->is_merging)
    return ScopeChanged("this node has yet to merge its keys");
  SLIP_RETURN_IF_ERROR(view->removal);
  if (view->epoch.number == 0 || view->writers.contains(caller.node_id)) return absl::OkStatus();
  return base::WithReason(
      absl::FailedPreconditionError("it takes no records from a node that is not a member; add "
                                    "this one with `slipctl member add`"),
      gossip::kReasonNotAMember);
}

absl::StatusOr<PeerResponse> ReplicaProtocol::AnswerInScope(PeerRequest request,
                                                            const PeerCaller& caller,
                                                            absl::Time wall) {
  ReplicaStore& store = state_.store;
  PeerAnswerLimits limits = LimitsOf(state_.options);
  limits.scope = caller.scope;
  // Before any entry is looked at.
  const std::shared_ptr<const ClusterView> view = state_.view.Get();
  if (const auto* list = std::get_if<ListChangesRequest>(&request)) {
    SLIP_ASSIGN_OR_RETURN(ListChangesResponse page, AnswerListChanges(store, *list, limits));
    if (!view->heartbeat.progress.is_ready) page.closed = 0;
    return page;
  }
  if (const auto* reconcile = std::get_if<merkle::ReconcileRequest>(&request)) {
    return AnswerReconcile(store, *reconcile, limits);
  }
  if (const auto* fetch = std::get_if<FetchRecordsRequest>(&request)) {
    return AnswerFetchRecords(store, *fetch, limits);
  }
  if (const auto* read = std::get_if<ReadVersionsRequest>(&request)) {
    const bool is_merger = caller.scope.has_value() && caller.scope->floor.has_value();
    SLIP_ASSIGN_OR_RETURN(ReadVersionsResponse versions,
                          AnswerReadVersions(store, *read, wall,
                                             is_merger ? IfDamaged::kBeatsAll : IfDamaged::kFails));
    if (view->epoch.number != 0) versions.votes = versions.votes && view->heartbeat.votes;
    return versions;
  }
  absl::StatusOr<PushRecordsResponse> pushed =
      AnswerPushRecords(store, std::get<PushRecordsRequest>(request), limits, wall);
  if (pushed.ok()) pusher_.OnReceived(caller.node_id, *pushed);
  if (pushed.ok() && state_.clock.is_trusted())
    pushed->trusted_clock_ms = std::max<int64_t>(absl::ToUnixMillis(wall), 0);
  waiter_.OnMarksRisen();
  debtor_.OnMarksRisen();
  store.feed().Wake();
  return pushed;
}

}  // namespace slipstream::node
