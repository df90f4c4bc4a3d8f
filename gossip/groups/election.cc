#include "gossip/groups/election.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"

namespace slipstream::gossip {

Election::Election(GroupStanding self, const Ledger* ledger, absl::Duration now)
    : ledger_(*ledger),
      own_(std::move(self)),
      started_at_(now),
      advanced_at_(now),
      quiet_since_(now) {}

void Election::Advance(const Outlook& outlook, absl::Duration now) {
  const bool has_stood_still = HasStoodStill(now);
  advanced_at_ = now;
  if (has_stood_still) StandBy();
  next_deadline_ = absl::InfiniteDuration();
  wanted_ = {};
  is_alone_ = outlook.mates.empty() && outlook.has_heard_all;
  ++own_.sequence;
  own_.ability = is_leaving_ ? Ability::kNone : outlook.ability;
  if (HasCome(asks_until_)) own_.request = {};
  if (!own_.is_active()) ActAsStandby(outlook);
  if (own_.is_active()) ActAsActive(outlook);
  own_.active_for = own_.is_active() ? now - active_since_ : absl::ZeroDuration();
  own_.owed = own_.role == GroupRole::kHandingOver ? owed_ : Token();
}

Door Election::DoorAt(absl::Duration now) const {
  if (!own_.is_active()) return sees_handover_ || awaits_takeover_ ? Door::kHolding : Door::kShut;
  return holds_since_.has_value() || HasStoodStill(now) ? Door::kHolding : Door::kOpen;
}

bool Election::Acknowledge(uint64_t reign, const base::Version& version, absl::Duration now) {
  if (reign != own_.reign || !IsActiveAt(now)) return false;
  ++own_.term;
  owed_.Add(version);
  own_.last_write = std::max(own_.last_write, version);
  return true;
}

void Election::Ask(const GroupStanding::Request& request, absl::Duration now) {
  own_.request = request;
  asks_until_ = now + kHoldTimeMax;
}

bool Election::HasCome(absl::Duration time) {
  if (advanced_at_ >= time) return true;
  next_deadline_ = std::min(next_deadline_, time);
  return false;
}

bool Election::Has(const Token& token) {
  if (ledger_.Covers(token)) return true;
  wanted_.Add(token);
  return false;
}

void Election::ActAsStandby(const Outlook& outlook) {
  for (const GroupStanding& mate : outlook.mates) {
    if (mate.is_active() || mate.successor != 0)
      quiet_since_ = std::max(quiet_since_, advanced_at_ - mate.age);
  }
  if (FollowHandover(outlook) || IsTurnToTakeOver(outlook)) TakeOver(outlook);
}

bool Election::FollowHandover(const Outlook& outlook) {
  const bool sees_active = absl::c_any_of(
      outlook.mates, [](const GroupStanding& mate) { return mate.is_fresh() && mate.is_active(); });
  if (sees_active || HasCome(names_until_)) own_.successor = 0;
  sees_handover_ = own_.successor != 0;
  // A node that starts is unable until it has reached a peer, which mostly takes but a moment.
  const bool is_starting = !is_leaving_ && advanced_at_ - started_at_ < own_.down_after / 3;
  awaits_takeover_ = !sees_active && (own_.ability != Ability::kNone || is_starting);
  const GroupStanding::Promise given = std::exchange(own_.promise, {});
  for (const GroupStanding& mate : outlook.mates) {
    if (!mate.is_fresh()) continue;
    const GroupStanding::Promise asked{.run = mate.run, .term = mate.term};
    // A name that has waited in a socket while this node stood still finds no promise.
    if (mate.successor == own_.node_id && given == asked) return true;
    const bool hands_over = mate.role == GroupRole::kHandingOver;
    if (hands_over && Has(mate.owed)) own_.promise = asked;
    sees_handover_ |= hands_over || (mate.successor != 0 && !sees_active);
  }
  return false;
}

bool Election::IsTurnToTakeOver(const Outlook& outlook) {
  if (own_.ability == Ability::kNone) {
    // What makes it unable may keep the news from it too.
    quiet_since_ = advanced_at_;
    return false;
  }
  if (is_alone_) return true;
  absl::Duration silence = own_.down_after;
  for (const GroupStanding& mate : outlook.mates) {
    if (!mate.is_fresh()) continue;
    if (mate.is_active()) {
      HasCome(advanced_at_ + mate.down_after - mate.age);
      return false;
    }
    const bool goes_first =
        mate.ability != own_.ability ? mate.ability > own_.ability : mate.node_id < own_.node_id;
    if (goes_first) silence += own_.down_after / 2;
  }
  return HasCome(quiet_since_ + silence);
}

void Election::TakeOver(const Outlook& outlook) {
  StandBy();
  for (const GroupStanding& mate : outlook.mates) own_.term = std::max(own_.term, mate.term);
  own_.reign = ++own_.term;
  own_.role = GroupRole::kActive;
  active_since_ = advanced_at_;
  // Its clients may read all that it has, so its successor needs that too.
  owed_ = ledger_.heads();
}

void Election::ActAsActive(const Outlook& outlook) {
  if (!MeetRivals(outlook)) return StandBy();
  HandOver(outlook);
}

bool Election::MeetRivals(const Outlook& outlook) {
  bool stays = true;
  for (const GroupStanding& mate : outlook.mates) {
    if (!mate.is_fresh() || !mate.is_active()) continue;
    stays &= own_.Outranks(mate);
    const bool goes_on = rivalry_.has_value() && rivalry_->name == mate.name &&
                         advanced_at_ - rivalry_->ended_at < own_.down_after;
    rivalry_ = {.name = mate.name,
                .duration = std::min(advanced_at_ - active_since_, mate.active_for + mate.age),
                .ended_at = advanced_at_,
                .count = (rivalry_.has_value() ? rivalry_->count : 0) + (goes_on ? 0 : 1)};
  }
  return stays;
}

void Election::HandOver(const Outlook& outlook) {
  if (own_.request.reign == own_.reign) granted_ = own_.request;
  for (const GroupStanding& mate : outlook.mates) {
    if (mate.is_fresh() && mate.request.reign == own_.reign) granted_ = mate.request;
  }
  const bool must_go = own_.ability <= Ability::kReadOnly;
  const std::vector<const GroupStanding*> successors = FindSuccessors(outlook);
  if (successors.empty() || (!must_go && !granted_.has_value() && advanced_at_ < next_hold_at_)) {
    granted_.reset();
    if (std::exchange(own_.role, GroupRole::kActive) != GroupRole::kActive) holds_since_.reset();
    if (outlook.ability == Ability::kNone) StandBy();
    return;
  }
  if (std::exchange(own_.role, GroupRole::kHandingOver) == GroupRole::kActive)
    holds_since_ = advanced_at_;
  const auto ready = absl::c_find_if(successors, [this](const GroupStanding* mate) {
    return mate->promise == GroupStanding::Promise{.run = own_.run, .term = own_.term};
  });
  if (ready != successors.end() &&
      (outlook.turn_count == 0 || HasCome(*holds_since_ + kLastTurnsTimeMax))) {
    StandBy();
    own_.successor = (*ready)->node_id;
    names_until_ = advanced_at_ + kNamingTimeMax + outlook.round_trip;
    sees_handover_ = true;
  } else if (HasCome(*holds_since_ + kHoldTimeMax + 3 * outlook.round_trip)) {
    must_go ? StandBy() : ServeOn();
  }
}

// Returns the ablest standbys, if the node has a cause to hand over to them.
std::vector<const GroupStanding*> Election::FindSuccessors(const Outlook& outlook) const {
  std::vector<const GroupStanding*> ablest;
  for (const GroupStanding& mate : outlook.mates) {
    if (!mate.is_fresh() || mate.is_active() || mate.ability == Ability::kNone) continue;
    const bool is_wanted = granted_.has_value() && mate.ability == own_.ability &&
                           (granted_->successor == 0 || granted_->successor == mate.node_id);
    if (!is_wanted && mate.ability <= own_.ability) continue;
    if (!ablest.empty() && mate.ability > ablest[0]->ability) ablest.clear();
    if (ablest.empty() || mate.ability == ablest[0]->ability) ablest.push_back(&mate);
  }
  return ablest;
}

void Election::ServeOn() {
  own_.role = GroupRole::kActive;
  holds_since_.reset();
  granted_.reset();
  next_hold_at_ = advanced_at_ + kHoldPause;
}

void Election::StandBy() {
  own_.role = GroupRole::kStandby;
  own_.reign = own_.successor = 0;
  own_.promise = {};
  quiet_since_ = advanced_at_;
  sees_handover_ = awaits_takeover_ = false;
  holds_since_.reset();
  next_hold_at_ = -absl::InfiniteDuration();
  granted_.reset();
}

}  // namespace slipstream::gossip
