#include "node/replica/repairer.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/difference.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/token.h"
#include "gossip/members/transfer.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/replica/heartbeat_exchange.h"
#include "node/replica/protocol_state.h"
#include "node/replica/seating.h"
#include "node/store/scope.h"
#include "storage/io/disk_full.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

// From what a push that was late leaves behind to what a node brings that was away for long.
constexpr std::array kDifferenceBounds = {
    absl::Milliseconds(100),  absl::Milliseconds(250), absl::Milliseconds(500), absl::Seconds(1),
    absl::Milliseconds(2500), absl::Seconds(5),        absl::Seconds(10),       absl::Seconds(30),
    absl::Minutes(1),         absl::Minutes(2),        absl::Minutes(5),        absl::Minutes(10),
    absl::Minutes(30),        absl::Hours(1)};

constexpr absl::Duration kScopePause = absl::Milliseconds(20);
// A node with a full disk rests for so many times as long as it has searched for deletes in vain.
constexpr int kRestPerSearch = 10;
// A round trip counts as shorter than another if it is by so much below half of that.
constexpr absl::Duration kNearerBy = absl::Milliseconds(5);

// Returns a voter that is nearer than `source`, and is owed something or has all that `source` is.
absl::optional<gossip::NodeId> FindNearer(gossip::NodeId source, const ProtocolState& state) {
  const gossip::Member* const far = state.members().FindReachable(source);
  if (far == nullptr) return absl::nullopt;
  for (const gossip::Member* const member : state.members().others()) {
    const gossip::PeerMarks::Peer* const peer = state.peer_marks.Find(*member);
    const auto can_pay = [&](const gossip::MemberWrites& owed) {
      return owed.node_id == member->node_id() ||
             (owed.node_id == source && state.store.ledger().Implies(peer->marks, owed.writes));
    };
    if (peer != nullptr && member->role == gossip::MemberRole::kVoter &&
        member->round_trip + kNearerBy <= far->round_trip / 2 &&
        state.peer_marks.IsInEpoch(*peer) && state.plan.ErrorOf(member->node_id()).ok() &&
        std::ranges::any_of(state.debt.owed(), can_pay))
      return member->node_id();
  }
  return absl::nullopt;
}

}  // namespace

Repairer::Repairer(ProtocolState* state, HeartbeatExchange* heartbeats, Seating* seating)
    : state_(*state),
      heartbeats_(*heartbeats),
      seating_(*seating),
      difference_durations_(kDifferenceBounds) {}

void Repairer::Advance(const Moment& moment) {
  if (moment.now >= retry_at_) {
    retry_at_ = absl::InfiniteFuture();
    state_.has_changed = true;
  }
  if (catch_up_.has_value() && state_.peer_marks.Find(catch_up_->node_id()) == nullptr) {
    EndCatchUp({.error = absl::UnavailableError("the peer is gone")}, moment.now);
  }
  if (catch_up_.has_value()) {
    if (const auto outcome = catch_up_->Advance(moment)) EndCatchUp(*outcome, moment.now);
  }
  if (const auto merged = merger_.has_value() ? merger_->Advance() : absl::nullopt) {
    state_.plan.OnEnded(merger_->node_id(), *merged, moment.now, state_.repair_interval());
    if (merged->ok()) seating_.EndMerging();
    merger_.reset();
    state_.has_changed = true;
  }
  for (auto& [node_id, peer] : peers_) {
    if (!peer.audit.has_value()) continue;
    if (const auto outcome = peer.audit->Advance(moment)) EndAudit(peer, *outcome, moment.now);
  }
}

absl::Time Repairer::next_tick() const {
  absl::Time next = catch_up_.has_value() ? catch_up_->next_tick() : retry_at_;
  for (const auto& [node_id, peer] : peers_) {
    if (peer.audit.has_value()) next = std::min(next, peer.audit->next_tick());
  }
  return next;
}

uint64_t Repairer::memory_bytes() const {
  uint64_t bytes = catch_up_.has_value() ? catch_up_->progress().memory_bytes : 0;
  for (const auto& [node_id, peer] : peers_) {
    if (peer.audit.has_value()) bytes += peer.audit->progress().memory_bytes;
  }
  return bytes;
}

void Repairer::OnMembersChanged() {
  const gossip::PeerTable& members = state_.members();
  if (catch_up_.has_value() && members.Find(catch_up_->node_id()) == nullptr) Finish(catch_up_, {});
  if (merger_.has_value() && members.Find(merger_->node_id()) == nullptr) merger_.reset();
  for (auto& [node_id, peer] : peers_) {
    if (members.FindReachable(node_id) == nullptr) {
      peer.judge.OnExchangeFailed();
      peer.sampled.reset();
    }
    if (members.Find(node_id) == nullptr) Finish(peer.audit, {});
  }
  std::erase_if(peers_, [&](const auto& each) { return members.Find(each.first) == nullptr; });
  for (const gossip::Member* const member : members.others()) {
    if (member->is_reachable()) peers_.try_emplace(member->node_id());
  }
}

void Repairer::OnNewEpoch() {
  if (catch_up_.has_value()) PostponeCatchUp(absl::InfinitePast());
  merger_.reset();
  pool_.Reset();
}

bool Repairer::IsComparable(const gossip::Heartbeat& theirs, const gossip::Heartbeat& own) const {
  const gossip::EpochProgress& here = own.progress;
  if (here.is_stale || state_.store.members().saved()->is_merging || !TakesPart(state_.phase))
    return false;
  const gossip::EpochProgress& there = theirs.progress;
  const bool is_member =
      state_.peer_marks.IsReachedBy(theirs) || here.epoch == 0 || !here.is_recovering;
  return is_member && !there.is_stale && ShareEpoch(there, here) &&
         there.floor.IsLevelWith(here.floor);
}

void Repairer::OnExchanged(const ExchangeRootsResponse& own, const ExchangeRootsResponse& theirs,
                           absl::Time now) {
  const gossip::NodeId node_id = theirs.responder.node_id;
  Peer& peer = peers_.at(node_id);
  const bool has_roots = !own.responder.settling && !theirs.responder.settling;
  const bool is_equal = has_roots && own.responder.root == theirs.responder.root;
  gossip::Audit::Verdict verdict =
      peer.judge.Judge(own.heartbeat, theirs.heartbeat, state_.peer_marks, state_.store.ledger(),
                       now, state_.gossiper.cycle());
  // A peer does not reach a new node at first. An audit would then fetch all keys the slow way.
  if (IsBulkCopyDue(state_, node_id) && !state_.store.ledger().Covers(theirs.heartbeat.heads))
    verdict.needs_tree = false;
  const bool is_seated = IsSeated(state_.members().Find(node_id)->role);
  if (!is_seated || !IsComparable(theirs.heartbeat, own.heartbeat))
    verdict = {.is_traffic = true, .needs_tree = false};
  if (is_equal) {
    verdict.needs_tree = false;
    peer.judge.OnCompared(now);
    peer.audit_error = absl::OkStatus();  // No audit may ever come to clear it.
  }
  peer.is_traffic = verdict.is_traffic;
  const auto remedy = verdict.needs_tree ? gossip::Remedy::kAudit : gossip::Remedy::kMarks;
  Take(state_.gossiper.Compare(node_id, remedy, own.responder, now), node_id, now);
  if (has_roots || verdict.is_traffic)
    NoteDifferenceEnded(peer.agreement.OnCompared(is_equal, now));
  if (!is_equal && verdict.covered_as_of.has_value()) {
    NoteDifferenceEnded(peer.agreement.OnRepaired(*verdict.covered_as_of, now));
  }
}

void Repairer::Take(gossip::AuditAction action, gossip::NodeId node_id, absl::Time now) {
  if (action == gossip::AuditAction::kNone) return;
  Peer& peer = peers_.at(node_id);
  if (action == gossip::AuditAction::kDrop) return Finish(peer.audit, {});
  // Each run of each node begins elsewhere, so that no keys always come last.
  if (peer.is_traffic && peer.parts == nullptr) {
    peer.parts = std::make_shared<merkle::AuditParts>(
        state_.options.audit_entries_max, base::KeyIdOf(absl::StrCat(state_.store.run())));
  }
  peer.audit.emplace(&state_, node_id, Repair::Purpose::kAudit, now,
                     RepairRun::Inheritance{.parts = peer.is_traffic ? peer.parts : nullptr});
}

void Repairer::BeginCatchUp(absl::Time now) {
  TurnToNearer(now);
  retry_at_ = state_.plan.NextPauseEnd(now);
  if (catch_up_.has_value() || merger_.has_value() || HasLeft(state_.phase)) return;
  // It would lose its right to merge with the first record of another node.
  if (state_.phase == gossip::Phase::kOutside && state_.own.brings_keys) return;
  if (state_.own.is_stale) return BeginFullRepair(now);
  if (state_.store.members().saved()->is_merging) return;
  if (state_.own.is_pooled && state_.own.is_ready && BeginUniting(now)) return;
  if (const auto healer =
          state_.plan.NextHealer(state_.store.is_damaged(), now, state_.interval())) {
    return Begin(*healer, Repair::Purpose::kHealing, now);
  }
  if (now < rests_until_ && state_.store.disk().state() == gossip::DiskState::kFull) {
    retry_at_ = std::min(retry_at_, rests_until_);
    return;
  }
  if (const auto source = state_.plan.Next(now)) Begin(*source, Repair::Purpose::kCatchUp, now);
}

// A node that went on over the long link would fall behind its own majority.
void Repairer::TurnToNearer(absl::Time now) {
  if (!catch_up_.has_value() || catch_up_->purpose() != Repair::Purpose::kCatchUp || has_turned_)
    return;
  const absl::optional<gossip::NodeId> nearer = FindNearer(catch_up_->node_id(), state_);
  if (!nearer.has_value()) return;
  PostponeCatchUp(now);
  Begin(*nearer, Repair::Purpose::kCatchUp, now);
  has_turned_ = true;
}

void Repairer::BeginFullRepair(absl::Time now) {
  const base::Hlc floor = state_.own.floor.hlc;
  if (state_.epoch.number == 0 || floor != state_.store.floors().heard_hlc()) return;
  const bool is_merging = state_.store.members().saved()->is_merging;
  // A directory that nobody has added may be here by mistake: only a new one is changed.
  const bool is_new = state_.store.is_new() && !is_merging;
  if (!is_new && state_.epoch.SeatOf(state_.store.engine().node_id()) == nullptr) return;
  std::vector<gossip::NodeId> whole;
  std::vector<gossip::NodeId> pooled;
  for (const auto& [node_id, peer] : state_.peer_marks.present()) {
    if (!state_.peer_marks.IsInEpoch(peer)) continue;
    const gossip::EpochProgress& theirs = peer.heartbeat.progress;
    if (theirs.is_stale || theirs.floor.hlc != floor) continue;
    (theirs.is_pooled ? pooled : whole).push_back(node_id);
  }
  if (whole.empty() && pooled.empty()) return BeginPooling(now);
  // Damage may have uncovered deleted values, which only a whole member makes this node discard.
  for (const gossip::NodeId node_id : whole.empty() ? pooled : whole) state_.plan.Require(node_id);
  const absl::optional<gossip::NodeId> source = state_.plan.NextRequired(now);
  if (!source.has_value()) return;
  pool_.Reset();
  if (is_merging) {
    merger_.emplace(&state_, *source);
  } else if (!state_.peer_marks.Find(*source)->heartbeat.progress.is_pooled) {
    Begin(*source, Repair::Purpose::kFull, now);
  } else if (seating_.SetPooled(true)) {
    Begin(*source, Repair::Purpose::kFullFromPooled, now);
  }
}

void Repairer::BeginPooling(absl::Time now) {
  if (!state_.peer_marks.is_voter() || state_.own.is_recovering) return;
  // As the others wait for this node: Pool::FromStaleVoters.
  if (state_.store.loss().unread_page_count() != 0 && state_.epoch.seats.size() > 1) return;
  const base::Hlc floor = state_.own.floor.hlc;
  const absl::optional<std::vector<gossip::NodeId>> missing = pool_.FromStaleVoters(floor);
  if (!missing.has_value()) return;
  for (const gossip::NodeId voter : *missing) state_.plan.Require(voter);
  if (const auto source = state_.plan.NextRequired(now))
    return Begin(*source, Repair::Purpose::kPooling, now);
  if (!missing->empty() || !seating_.SetPooled(true)) return;
  pool_.Reset();
  state_.store.ledger().set_stable(floor);
  state_.store.ledger().Raise({floor, gossip::kEveryActor});
  seating_.EndMerging();
}

bool Repairer::BeginUniting(absl::Time now) {
  using Own = gossip::Pool::Own;
  const absl::optional<std::vector<gossip::NodeId>> missing = pool_.FromAllMembers(
      state_.own.floor.hlc, state_.store.lacks_records() ? Own::kLacksRecords : Own::kHasRecords);
  if (!missing.has_value()) return false;
  if (missing->empty()) {
    const storage::ExcusedWait for_members;
    // What the pass has fetched must be on disk before others discard on this node's word. After
    // an error the next review comes here again.
    if (state_.store.engine().Flush(storage::Engine::FlushMode::kSync).ok() &&
        state_.store.loss().End().ok() && seating_.SetPooled(false))
      pool_.Reset();
    return false;
  }
  for (const gossip::NodeId member : *missing) state_.plan.Require(member);
  const absl::optional<gossip::NodeId> source = state_.plan.NextRequired(now);
  if (source.has_value()) Begin(*source, Repair::Purpose::kUniting, now);
  return source.has_value();
}

void Repairer::Begin(gossip::NodeId source, Repair::Purpose purpose, absl::Time now) {
  const gossip::PeerMarks::Peer& peer = *state_.peer_marks.Find(source);
  // A new node that is filled from one that lacks records must not pass for a whole copy.
  const bool is_filled_in_part =
      peer.heartbeat.progress.troubles.lacks_records && !state_.own.was_member;
  if (is_filled_in_part && !state_.own.is_pooled && !seating_.SetPooled(true)) return;
  catch_up_.emplace(&state_, source, purpose, now,
                    RepairRun::Inheritance{.sampled = std::exchange(peers_[source].sampled, {})});
  catch_up_round_ = state_.round.number();
  has_turned_ = false;
  state_.debt.OnCatchUpBegun(source);
  lost_at_begin_ = state_.store.clock_trust().lost();
  source_ = gossip::Believed(state_.peer_marks, peer);
  source_actor_ = peer.heartbeat.actor;
}

void Repairer::EndCatchUp(const Repair::Outcome& outcome, absl::Time now) {
  const gossip::NodeId node_id = catch_up_->node_id();
  if (IsScopeChange(outcome.error)) {
    // Nothing has failed. What the two nodes tell each other next lets them go on.
    PostponeCatchUp(now + kScopePause);
    return heartbeats_.TellAll();
  }
  state_.plan.OnEnded(node_id, outcome.error.ok() ? outcome.shortfall : outcome.error, now,
                      state_.repair_interval());
  if (storage::IsDiskFull(outcome.error) && !outcome.was_of_use)
    rests_until_ = now + kRestPerSearch * (now - catch_up_->began_at());
  if (outcome.error.ok()) {
    state_.debt.OnFetchedAll(node_id, outcome.has_marks);
    peers_.at(node_id).held_back_record_count =
        catch_up_->progress().traffic.held_back_record_count;
    if (catch_up_->purpose() == Repair::Purpose::kHealing) OnAskedForLost(node_id);
  }
  if (!outcome.has_marks) return Finish(catch_up_, {.failed_repair_count = 1});
  // With the new marks, each member's list is another.
  for (auto& [each, peer] : peers_) peer.sampled.reset();
  const Repair::Purpose purpose = catch_up_->purpose();
  if (purpose == Repair::Purpose::kPooling ||
      (purpose == Repair::Purpose::kUniting && source_.is_ready))
    pool_.OnFetched(node_id);
  if (purpose != Repair::Purpose::kPooling) {
    state_.round.OnCaughtUp(node_id, catch_up_round_);
    state_.succession.OnCaughtUp(node_id, source_);
    seating_.OnCaughtUp(*state_.members().Find(node_id), source_actor_, source_, outcome.closed,
                        now);
  }
  // One that finds nothing to fetch, as most do after a start, has repaired nothing. Each member
  // makes one from each other then, so that is no news for many.
  const uint64_t count = catch_up_->progress().traffic.received_record_count > 0 ? 1 : 0;
  if (count > 0 || state_.gossiper.turn_count() == 1) heartbeats_.TellAll();
  Finish(catch_up_, {.repair_count = count, .catch_up_count = count});
}

// A non-voter that is away may stay so for months, and is not waited for.
void Repairer::OnAskedForLost(gossip::NodeId node_id) {
  if (lost_at_begin_.count == 0) return;
  peers_.at(node_id).asked_for_lost = lost_at_begin_.total_count;
  for (const gossip::Member* const member : state_.members().others()) {
    const bool is_needed = member->role == gossip::MemberRole::kVoter ||
                           (IsSeated(member->role) && member->is_reachable());
    const auto peer = peers_.find(member->node_id());
    if (is_needed &&
        (peer == peers_.end() || peer->second.asked_for_lost != lost_at_begin_.total_count))
      return;
  }
  state_.store.clock_trust().GiveUp(lost_at_begin_);
}

void Repairer::PostponeCatchUp(absl::Time time) {
  const gossip::NodeId node_id = catch_up_->node_id();
  state_.plan.Postpone(node_id, time);
  peers_[node_id].sampled = catch_up_->progress().sampled;
  Finish(catch_up_, {});
}

void Repairer::EndAudit(Peer& peer, const Repair::Outcome& outcome, absl::Time now) {
  using gossip::AuditOutcome;
  const AuditOutcome without_use =
      outcome.error.ok() ? AuditOutcome::kNothing : AuditOutcome::kFailed;
  // If it was of use, however it ended, the next one finds less to do.
  state_.gossiper.OnAuditEnded(peer.audit->node_id(),
                               outcome.was_of_use ? AuditOutcome::kRepaired : without_use, now);
  if (outcome.has_moved_all) {
    NoteDifferenceEnded(peer.agreement.OnRepaired(peer.audit->began_at(), now));
  }
  if (outcome.has_marks) heartbeats_.TellAll();
  if (IsScopeChange(outcome.error)) {
    // Where the floor rises faster than an audit ends, one under load would begin again for ever.
    peer.judge.OnCompared(now);
    return Finish(peer.audit, {});
  }
  peer.audit_error = outcome.error;
  peer.held_back_record_count = peer.audit->progress().traffic.held_back_record_count;
  if (!outcome.error.ok()) return Finish(peer.audit, {.failed_repair_count = 1});
  peer.judge.OnCompared(now);
  Finish(peer.audit, {.repair_count = 1});
}

void Repairer::Finish(absl::optional<RepairRun>& repair, RepairStats counts) {
  if (!repair.has_value()) return;
  repair.reset();
  state_.has_changed = true;
  state_.repair_totals.Add(counts);
}

void Repairer::NoteDifferenceEnded(const absl::optional<absl::Duration>& lasted) {
  if (lasted.has_value()) difference_durations_.Add(*lasted);
}

void Repairer::Describe(const gossip::Member& member, MemberState& state) const {
  const auto found = peers_.find(member.node_id());
  if (found == peers_.end()) return;
  const Peer& peer = found->second;
  state.repair_error = peer.audit_error;
  // Records that are held back are told as such, with the time until which they are.
  if (peer.held_back_record_count == 0)
    state.repair_error.Update(state_.plan.ErrorOf(found->first));
  state.held_back_record_count = peer.held_back_record_count;
  state.last_agreed_at = peer.agreement.last_agreed_at();
  state.differs_since = peer.agreement.differs_since();
  const absl::optional<RepairRun>& repair = peer.audit.has_value() ? peer.audit : catch_up_;
  if (!repair.has_value() || repair->node_id() != member.node_id()) return;
  state.differing_key_count = repair->progress().unmoved_count;
}

}  // namespace slipstream::node
