#include "gossip/gossip.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "gossip/contact.h"
#include "gossip/difference.h"
#include "gossip/node_check.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {
namespace {

// Exchanges that something other than time makes due keep this part of an interval between them, so
// that no two nodes can excite each other to more than that.
constexpr int kHurriedPerInterval = 4;

int TurnsFor(size_t peer_count) {
  return std::max(1, static_cast<int>(peer_count) / Gossip::kFanout);
}

bool IsVoter(const Member* member) { return member->role == MemberRole::kVoter; }

bool Audits(const NodeSummary& node, const NodeSummary& other) {
  return std::count(node.repairs_with.begin(), node.repairs_with.end(), other.node_id) > 0;
}

}  // namespace

Gossip::Gossip(const std::vector<Contact>& contacts, const GossipOptions& options,
               base::Random* rng)
    : options_(options), rng_(rng) {
  SLIP_CHECK(options.interval > absl::ZeroDuration());
  SetContacts(contacts);
}

void Gossip::SetContacts(const std::vector<Contact>& contacts) {
  members_.SetContacts(contacts);
  CountTurns();
  std::erase_if(paces_, [this](const auto& each) { return members_.At(each.first) == nullptr; });
  for (const Contact& contact : contacts) paces_.try_emplace(contact.endpoint);
  for (const Member* const member : members_.others()) {
    if (member->is_reachable())
      comparisons_.emplace(member->node_id(), Comparison{Difference(cycle())});
  }
  ForgetWhoHasGone();
}

void Gossip::SetInterval(absl::Duration interval, absl::Time now) {
  SLIP_CHECK(interval > absl::ZeroDuration());
  options_.interval = interval;
  for (auto& [node_id, comparison] : comparisons_) comparison.difference.SetInterval(cycle());
  for (const Member& member : members_.all()) {
    Pace& pace = paces_.at(member.endpoint);
    pace.next_due = std::min(pace.next_due, now + PauseOf(member));
  }
}

std::vector<std::string> Gossip::Tick(absl::Time now) {
  std::vector<std::string> due;
  for (const Member& member : members_.all()) {
    Pace& pace = paces_.at(member.endpoint);
    if (pace.is_under_way || pace.next_due > now) continue;
    pace.next_due = now + DrawPause(member, pace);
    pace.is_under_way = true;
    pace.last_began = now;
    due.push_back(member.endpoint);
  }
  return due;
}

absl::Duration Gossip::PauseOf(const Member& member) const {
  return member.state == PeerState::kSelf ? options_.interval * kSelfIntervals : cycle();
}

// Chance keeps the nodes of a cluster from asking each other in step.
absl::Duration Gossip::DrawPause(const Member& member, const Pace& before) {
  const double chance = rng_->Fraction();
  if (turn_count_ == 1) return PauseOf(member) * (0.9 + 0.2 * chance);
  // A node calls all its peers when it starts. From then on they are spread over the cycle.
  const bool is_first = before.last_began == absl::InfinitePast();
  return std::max(options_.interval, PauseOf(member) * (is_first ? chance : 0.75 + 0.5 * chance));
}

void Gossip::CountTurns() {
  const int turn_count = TurnsFor(members_.others().size());
  if (std::exchange(turn_count_, turn_count) == turn_count) return;
  for (auto& [node_id, comparison] : comparisons_) comparison.difference.SetInterval(cycle());
}

absl::Time Gossip::next_tick() const {
  absl::Time next = absl::InfiniteFuture();
  for (const auto& [endpoint, pace] : paces_) {
    if (!pace.is_under_way) next = std::min(next, pace.next_due);
  }
  return next;
}

void Gossip::HurryExchange(const Member& member, absl::Time now) {
  Pace& pace = paces_.at(member.endpoint);
  const absl::Time soon = std::max(now, pace.last_began + options_.interval / kHurriedPerInterval);
  pace.next_due = std::min(pace.next_due, soon);
  pace.failure_count = 0;
}

void Gossip::HurryInTurn(const Member& member, absl::Time from) {
  Pace& pace = paces_.at(member.endpoint);
  const absl::Time soon = std::max(from, pace.last_began + cycle() / kHurriedPerInterval);
  pace.next_due = std::min(pace.next_due, soon);
}

void Gossip::HurryReachable(absl::Time from) {
  for (const Member& member : members_.all()) {
    if (member.is_reachable()) HurryInTurn(member, from);
  }
}

void Gossip::OnExchanged(const std::string& endpoint, const NodeSummary& theirs,
                         const NodeSummary& own, absl::Time now) {
  Pace& pace = paces_.at(endpoint);
  const Member& member = *members_.At(endpoint);
  const bool was_reachable = member.is_reachable();
  members_.OnAnswered(endpoint, theirs, own, now - pace.last_began, now);
  pace.failure_count = 0;
  CountTurns();
  EndExchange(endpoint);
  if (member.is_self) pace.next_due = std::max(pace.next_due, now + PauseOf(member));
  if (!member.is_reachable() || member.role == MemberRole::kOutsider) return;
  const auto [comparison, is_new] =
      comparisons_.emplace(theirs.node_id, Comparison{Difference(cycle())});
  if (!was_reachable) comparison->second.difference.ForgetBackoff();
}

void Gossip::OnExchangeFailed(const std::string& endpoint, const absl::Status& error) {
  const bool was_reachable = members_.At(endpoint)->is_reachable();
  members_.OnSilent(endpoint, error);
  EndExchange(endpoint);
  if (turn_count_ == 1) return;
  if (was_reachable && SeemsCutOff()) {
    for (const Member* const member : members_.others()) {
      if (member->is_reachable()) HurryExchange(*member, paces_.at(endpoint).last_began);
    }
  }
  // It may be back in a moment, and is not left alone for a whole cycle before it has failed often.
  Pace& pace = paces_.at(endpoint);
  // A majority may wait for a voter, so non-voters do not lengthen its pause.
  const std::vector<const Member*>& others = members_.others();
  const size_t voter_count = std::count_if(others.begin(), others.end(), IsVoter);
  const int interval_count_max =
      IsVoter(members_.At(endpoint)) ? TurnsFor(voter_count) : turn_count_;
  const int interval_count = std::min(1 << pace.failure_count, interval_count_max);
  if (interval_count >= turn_count_) return;
  if (interval_count < interval_count_max) ++pace.failure_count;
  const absl::Duration pause = interval_count * options_.interval * (1 + rng_->Fraction() / 2);
  pace.next_due = std::min(pace.next_due, pace.last_began + pause);
}

bool Gossip::SeemsCutOff() const {
  absl::Time last_answer = absl::InfinitePast();
  for (const Member* const member : members_.others()) {
    last_answer = std::max(last_answer, member->last_seen.value_or(last_answer));
  }
  const auto has_failed_since = [&](const Member* member) {
    const Pace& pace = paces_.at(member->endpoint);
    return !member->is_reachable() && !pace.is_under_way && pace.last_began > last_answer;
  };
  const std::vector<const Member*>& others = members_.others();
  return std::count_if(others.begin(), others.end(), has_failed_since) >= kFanout;
}

void Gossip::EndExchange(const std::string& endpoint) {
  SLIP_CHECK(std::exchange(paces_.at(endpoint).is_under_way, false));
  ForgetWhoHasGone();
}

void Gossip::ForgetWhoHasGone() {
  std::erase_if(comparisons_,
                [this](const auto& each) { return members_.Find(each.first) == nullptr; });
}

AuditAction Gossip::Compare(NodeId node_id, Remedy remedy, const NodeSummary& own, absl::Time now) {
  comparisons_.at(node_id).remedy = remedy;
  return ConsiderAudit(*members_.Find(node_id)->summary, Occasion::kAnswered, own, now);
}

AuditAction Gossip::OnHeard(const NodeSummary& theirs, const NodeSummary& own, absl::Time now) {
  // From an endpoint that leads here, or from a copy: the exchange with it will tell.
  if (theirs.node_id == own.node_id) return AuditAction::kNone;
  const Member* const member = members_.Find(theirs.node_id);
  if (member == nullptr) {
    for (const Member& each : members_.all()) {
      const bool is_silent =
          each.state == PeerState::kUnknown || each.state == PeerState::kUnreachable;
      if (is_silent) HurryInTurn(each, now);
    }
    return AuditAction::kNone;
  }
  // Else it has restarted, or this is a copy of it: only an exchange tells who is at the endpoint.
  if (IsSameRun(theirs, *member->summary)) {
    members_.OnHeard(*member, theirs);
    if (member->is_reachable()) return ConsiderAudit(*member->summary, Occasion::kHeard, own, now);
  }
  HurryExchange(*member, now);
  return AuditAction::kNone;
}

void Gossip::OnAuditEnded(NodeId node_id, AuditOutcome outcome, absl::Time now) {
  Comparison& comparison = comparisons_.at(node_id);
  SLIP_CHECK(std::exchange(comparison.is_audited, false));
  comparison.difference.OnAuditEnded(outcome, now, *rng_);
  if (outcome == AuditOutcome::kFailed) HurryExchange(*members_.Find(node_id), now);
  // What was learnt here is news for the others, too.
  if (outcome == AuditOutcome::kRepaired) HurryReachable(now);
}

std::vector<NodeId> Gossip::RepairsWith() const {
  std::vector<NodeId> node_ids;
  for (const auto& [node_id, comparison] : comparisons_) {
    if (!comparison.is_audited && !comparison.difference.prompt()) continue;
    if (members_.FindReachable(node_id) != nullptr) node_ids.push_back(node_id);
  }
  return node_ids;
}

AuditAction Gossip::ConsiderAudit(const NodeSummary& theirs, Occasion occasion,
                                  const NodeSummary& own, absl::Time now) {
  auto& [difference, remedy, is_audited] = comparisons_.at(theirs.node_id);
  difference.Observe(own.root, theirs.root, now);
  if (!difference.exists()) return AuditAction::kNone;
  const bool gives_way = is_audited && Audits(theirs, own) && own.node_id > theirs.node_id;
  if (is_audited && !gives_way) return AuditAction::kNone;
  if (gives_way || remedy == Remedy::kMarks || IsAttended(theirs, own)) {
    is_audited = false;
    difference.OnAttended(now);
    return gives_way ? AuditAction::kDrop : AuditAction::kNone;
  }
  if (now < difference.not_before() || !HasRoomFor(theirs)) return AuditAction::kNone;
  const bool steps_in = occasion == Occasion::kAnswered && difference.neglected(now);
  if (!Begins(theirs, own) && !difference.prompt() && !steps_in) return AuditAction::kNone;
  is_audited = true;
  // If it lasts, the others must hear of it before they take the difference for neglected.
  HurryReachable(now + options_.interval / kHurriedPerInterval);
  return AuditAction::kBegin;
}

bool Gossip::Begins(const NodeSummary& theirs, const NodeSummary& own) const {
  // They may well be equal once both are known; if that takes long, the difference is neglected.
  if (own.settling || theirs.settling || own.node_id > theirs.node_id) return false;
  return std::none_of(members_.all().begin(), members_.all().end(), [&own](const Member& other) {
    return other.is_reachable() && IsSeated(other.role) && other.summary->root == own.root &&
           other.node_id() < own.node_id;
  });
}

bool Gossip::HasRoomFor(const NodeSummary& theirs) const {
  size_t count = 0;
  for (const auto& [node_id, comparison] : comparisons_) {
    if (!comparison.is_audited) continue;
    // A tree that settles has no root to share.
    if (!theirs.settling && members_.Find(node_id)->summary->root == theirs.root) return false;
    ++count;
  }
  return count < options_.audits_max;
}

bool Gossip::IsAttended(const NodeSummary& theirs, const NodeSummary& own) const {
  const std::vector<const NodeSummary*> their_group = GroupOf(theirs);
  for (const NodeSummary* const here : GroupOf(own)) {
    for (const NodeSummary* const there : their_group) {
      if (Audits(*there, *here) || (here != &own && Audits(*here, *there))) return true;
    }
  }
  return false;
}

std::vector<const NodeSummary*> Gossip::GroupOf(const NodeSummary& node) const {
  std::vector<const NodeSummary*> group = {&node};
  if (node.settling) return group;
  for (const Member& member : members_.all()) {
    if (!member.is_reachable()) continue;
    const NodeSummary& other = *member.summary;
    if (&other != &node && !other.settling && other.root == node.root) group.push_back(&other);
  }
  return group;
}

}  // namespace slipstream::gossip
