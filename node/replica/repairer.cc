#include "node/replica/repairer.h"

#include <algorithm>
#include <array>

#include "gossip/difference.h"

namespace slipstream::node {
namespace {

// From what a push that was late leaves behind to what a node brings that was away for long.
constexpr std::array kDifferenceBounds = {
    absl::Milliseconds(100),  absl::Milliseconds(250), absl::Milliseconds(500), absl::Seconds(1),
    absl::Milliseconds(2500), absl::Seconds(5),        absl::Seconds(10),       absl::Seconds(30),
    absl::Minutes(1),         absl::Minutes(2),        absl::Minutes(5),        absl::Minutes(10),
    absl::Minutes(30),        absl::Hours(1)};

}  // namespace

Repairer::Repairer(ProtocolState* state, StandingExchange* standings)
    : state_(*state), standings_(*standings), difference_durations_(kDifferenceBounds) {}

void Repairer::Advance(const Moment& moment) {
  if (catch_up_.has_value() && state_.roster.Find(catch_up_->node_id()) == nullptr) {
    EndCatchUp({.error = absl::UnavailableError("the peer is gone")}, moment.now);
  }
  if (catch_up_.has_value()) {
    if (const auto outcome = catch_up_->Advance(moment)) EndCatchUp(*outcome, moment.now);
  }
  for (auto& [node_id, peer] : peers_) {
    if (!peer.audit.has_value()) continue;
    if (const auto outcome = peer.audit->Advance(moment)) EndAudit(peer, *outcome, moment.now);
  }
}

absl::Time Repairer::next_tick() const {
  absl::Time next = catch_up_.has_value() ? catch_up_->next_tick() : absl::InfiniteFuture();
  for (const auto& [node_id, peer] : peers_) {
    if (peer.audit.has_value()) next = std::min(next, peer.audit->next_tick());
  }
  return next;
}

void Repairer::OnMembersChanged() {
  const gossip::Members& members = state_.members();
  if (catch_up_.has_value() && members.Find(catch_up_->node_id()) == nullptr) Finish(catch_up_, {});
  for (auto& [node_id, peer] : peers_) {
    if (members.FindReachable(node_id) == nullptr) peer.judge.OnExchangeFailed();
    if (members.Find(node_id) == nullptr) Finish(peer.audit, {});
  }
  std::erase_if(peers_, [&](const auto& each) { return members.Find(each.first) == nullptr; });
  for (const gossip::Member* const member : members.others()) {
    if (member->is_reachable()) peers_.try_emplace(member->node_id());
  }
}

void Repairer::OnExchanged(const ExchangeRootsResponse& own, const ExchangeRootsResponse& theirs,
                           absl::Time now) {
  const gossip::NodeId node_id = theirs.responder.node_id;
  Peer& peer = peers_.at(node_id);
  const bool has_roots = !own.responder.settling && !theirs.responder.settling;
  const bool is_equal = has_roots && own.responder.root == theirs.responder.root;
  gossip::Audit::Verdict verdict;
  if (theirs.standing.has_value()) {
    verdict = peer.judge.Judge(*own.standing, *theirs.standing, state_.roster,
                               state_.store.ledger(), now, state_.interval());
  }
  if (is_equal && theirs.standing.has_value()) {
    verdict.needs_tree = false;
    peer.judge.OnCompared(now);
    peer.audit_error = absl::OkStatus();  // No audit may ever come to clear it.
  }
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
  absl::optional<Repair>& audit = peers_.at(node_id).audit;
  if (action == gossip::AuditAction::kDrop) return Finish(audit, {});
  audit.emplace(&state_, node_id, Repair::Purpose::kAudit, now);
}

void Repairer::BeginCatchUp(absl::Time now) {
  if (catch_up_.has_value()) return;
  absl::optional<gossip::NodeId> source =
      state_.plan.NextHealer(state_.store.is_damaged(), now, state_.interval());
  const auto purpose = source.has_value() ? Repair::Purpose::kHealing : Repair::Purpose::kCatchUp;
  if (!source.has_value()) source = state_.plan.Next(now);
  if (!source.has_value()) return;
  catch_up_.emplace(&state_, *source, purpose, now);
  catch_up_round_ = state_.round.number();
}

void Repairer::EndCatchUp(const Repair::Outcome& outcome, absl::Time now) {
  const gossip::NodeId node_id = catch_up_->node_id();
  state_.plan.OnEnded(node_id, outcome.error.ok() ? outcome.shortfall : outcome.error, now,
                      state_.interval());
  if (!outcome.shortfall.ok()) state_.arrival.OnExhausted(node_id);
  if (outcome.error.ok()) {
    peers_.at(node_id).held_back_record_count = catch_up_->traffic().held_back_record_count;
  }
  if (!outcome.has_marks) return Finish(catch_up_, {.failed_repair_count = 1});
  state_.round.OnCaughtUp(node_id, catch_up_round_);
  standings_.TellAll();
  // One that finds nothing to fetch, as most do after a start, has repaired nothing.
  const uint64_t count = catch_up_->traffic().received_record_count > 0 ? 1 : 0;
  Finish(catch_up_, {.repair_count = count, .catch_up_count = count});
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
  if (outcome.has_marks) standings_.TellAll();
  peer.audit_error = outcome.error;
  peer.held_back_record_count = peer.audit->traffic().held_back_record_count;
  if (!outcome.error.ok()) return Finish(peer.audit, {.failed_repair_count = 1});
  peer.judge.OnCompared(now);
  Finish(peer.audit, {.repair_count = 1});
}

void Repairer::Finish(absl::optional<Repair>& repair, RepairStats counts) {
  if (!repair.has_value()) return;
  counts.Add(repair->traffic());
  repair.reset();
  state_.has_changed = true;
  absl::MutexLock lock(&mutex_);
  stats_.Add(counts);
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
  const absl::optional<Repair>& repair = peer.audit.has_value() ? peer.audit : catch_up_;
  if (!repair.has_value() || repair->node_id() != member.node_id()) return;
  state.differing_key_count = repair->EstimateUnmoved(member.summary->key_count);
}

RepairStats Repairer::stats() const {
  absl::MutexLock lock(&mutex_);
  return stats_;
}

}  // namespace slipstream::node
