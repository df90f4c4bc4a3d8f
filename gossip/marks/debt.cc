#include "gossip/marks/debt.h"

#include <algorithm>
#include <utility>

#include "gossip/contact.h"

namespace slipstream::gossip {
namespace {

// Returns the part of `writes` that is not held back.
Token Before(base::Hlc future, const Token& writes) {
  Token before;
  for (const base::Version& version : writes)
    before.Add(base::Version{std::min(version.hlc, future - 1), version.actor});
  return before;
}

}  // namespace

void Debt::set_pace(absl::Duration interval, absl::Duration cycle) {
  interval_ = interval;
  cycle_ = cycle;
}

Debt::Claim& Debt::ClaimOf(NodeId node_id, base::ActorId actor) {
  Claim& claim = claims_[node_id];
  if (claim.actor != actor) claim = {.actor = actor};
  return claim;
}

void Debt::OnHeartbeat(const Heartbeat& heartbeat, uint64_t call, absl::Time now) {
  Claim& claim = ClaimOf(heartbeat.node_id, heartbeat.actor);
  claim.latest = heartbeat.heads;
  for (const base::Version& version : heartbeat.ahead) {
    if (!peer_marks_.Runs(version.actor)) claim.latest.Add(version);
  }
  const auto awaited = awaited_.find(heartbeat.node_id);
  const bool ends_wait = awaited != awaited_.end() && call > awaited->second.after_call;
  if (ends_wait) awaited_.erase(awaited);
  const absl::Time heard_before = std::exchange(claim.heard_at, now);
  if (heard_before == absl::InfinitePast()) claim.at_meeting = claim.latest;
  if (ends_wait || heard_before == absl::InfinitePast()) {
    claim.due.Add(claim.latest);
    if (is_returning_) claim.at_return.Add(claim.latest);
    return;
  }
  if (ledger_.Covers(claim.latest)) return;
  // After a silence these writes may be as old as the heartbeat before.
  const absl::Time due_at = std::min(now, heard_before + cycle_) + kGraceIntervals * interval_;
  // Calls that wait make heartbeats come every few milliseconds.
  if (claim.coming.empty() || due_at > claim.coming.back().due_at + interval_ / 4)
    claim.coming.push_back({.due_at = due_at});
  claim.coming.back().writes.Add(claim.latest);
}

bool Debt::OnSilence(NodeId node_id, uint64_t call) {
  const auto awaited = awaited_.find(node_id);
  if (awaited == awaited_.end()) return false;
  if (call <= awaited->second.after_call) return true;
  awaited_.erase(awaited);
  return false;
}

void Debt::OnStall(uint64_t last_call, absl::Time now) {
  is_returning_ = true;
  wait_end_ = now + kWaitMax;
  for (auto& [node_id, awaited] : awaited_) awaited = {last_call, wait_end_};
  for (const Member* const member : peer_marks_.members().others()) {
    if (member->role == MemberRole::kVoter && peer_marks_.Find(*member) != nullptr)
      awaited_[member->node_id()] = {last_call, wait_end_};
  }
}

void Debt::Owe(const MemberWrites& writes, uint64_t last_call, absl::Time now) {
  const PeerMarks::Peer* const peer = peer_marks_.Find(writes.node_id);
  if (peer != nullptr && peer->heartbeat.actor != writes.actor) return;
  if (peer == nullptr) awaited_.try_emplace(writes.node_id, last_call, now + kWaitMax);
  ClaimOf(writes.node_id, writes.actor).named.Add(writes.writes);
}

void Debt::OnCatchUpBegun(NodeId node_id) {
  const auto found = claims_.find(node_id);
  if (found == claims_.end()) return;
  Claim& claim = found->second;
  claim.pursued = claim.latest;
  claim.pursued.Add(claim.named);
  // `latest` no longer has an orphan whose writer has come back.
  claim.pursued.Add(claim.due);
}

void Debt::OnFetchedAll(NodeId node_id, bool has_marks) {
  const auto found = claims_.find(node_id);
  // A catch-up that began before the member was last met has pursued nothing.
  if (found == claims_.end() || found->second.pursued.empty()) return;
  Claim& claim = found->second;
  claim.fetched.Add(std::exchange(claim.pursued, {}));
  claim.has_fetched = true;
  claim.is_exhausted = !has_marks;
}

void Debt::Review(const Outlook& outlook) {
  next_review_ = absl::InfiniteFuture();
  const bool waits = ReviewWaits(outlook.now);
  std::erase_if(claims_, [this](const auto& each) {
    return peer_marks_.Find(each.first) == nullptr && !Awaits(each.first);
  });
  owed_.clear();
  wanted_.clear();
  Tally tally{.paid_count = peer_marks_.is_voter() ? 1U : 0U};
  for (const Member* const member : peer_marks_.members().others())
    ReviewClaim(*member, outlook, tally);
  is_returning_ = !IsMajority(CountHeard()) || tally.owes_since_return || (is_returning_ && waits);
  if (waits) {
    kind_ = DebtKind::kUnknown;
  } else if (owed_.empty()) {
    kind_ = DebtKind::kNone;
  } else if (tally.owes_since_return || tally.owes_named || !IsMajority(tally.paid_count)) {
    kind_ = tally.owes_future ? DebtKind::kHeldBack : DebtKind::kHard;
  } else if (outlook.now >= soft_paused_until_) {
    kind_ = DebtKind::kSoft;
  } else {
    kind_ = DebtKind::kNone;
    next_review_ = std::min(next_review_, soft_paused_until_);
  }
}

bool Debt::ReviewWaits(absl::Time now) {
  // A node reviews its peers once before it knows the time.
  if (now != absl::InfinitePast()) {
    const absl::Time end = now + (IsMajority(CountHeard()) ? kWaitForRest : kWaitMax);
    for (auto& [node_id, awaited] : awaited_) {
      if (awaited.until == wait_end_) awaited.until = std::min(wait_end_, end);
    }
    wait_end_ = std::min(wait_end_, end);
  }
  std::erase_if(awaited_, [now](const auto& each) { return now >= each.second.until; });
  for (const auto& [node_id, awaited] : awaited_)
    next_review_ = std::min(next_review_, awaited.until);
  const auto is_uncalled = [](const Member& member) {
    return member.state == PeerState::kUnknown && member.role != MemberRole::kNonVoter;
  };
  if (now >= wait_end_ || std::ranges::none_of(peer_marks_.members().all(), is_uncalled))
    return !awaited_.empty();
  next_review_ = std::min(next_review_, wait_end_);
  return true;
}

void Debt::ReviewClaim(const Member& member, const Outlook& outlook, Tally& tally) {
  const PeerMarks::Peer* const peer = peer_marks_.Find(member);
  const auto found = claims_.find(member.node_id());
  if (peer == nullptr || found == claims_.end()) return;
  Claim& claim = found->second;
  for (; !claim.coming.empty(); claim.coming.pop_front()) {
    const Told& told = claim.coming.front();
    if (outlook.now < told.due_at && !ledger_.Covers(told.writes)) break;
    claim.due.Add(told.writes);
  }
  // What a catch-up holds back is still owed when the clock has been set right.
  for (Token* const writes : {&claim.pursued, &claim.fetched})
    *writes = Before(outlook.future, *writes);
  const bool can_be_paid = IsSeated(member.role) && CanBePaid(*peer, outlook);
  const bool is_creditor = can_be_paid && member.role == MemberRole::kVoter;
  for (Token* const writes : {&claim.due, &claim.at_meeting, &claim.at_return, &claim.named})
    *writes = Unpaid(*writes, claim, outlook.future);
  Token owed = can_be_paid ? claim.named : Token();
  Token wanted = owed;
  tally.owes_named = tally.owes_named || !owed.empty();
  claim.owes_meeting = is_creditor && !claim.at_meeting.empty();
  if (is_creditor) {
    if (!claim.coming.empty()) next_review_ = std::min(next_review_, claim.coming.front().due_at);
    owed.Add(claim.due);
    wanted.Add(claim.at_return);
    for (const base::Version& version : Unpaid(claim.latest, claim, outlook.future)) {
      if (!peer->marks.Covers(version)) wanted.Add(version);  // An orphan.
    }
    tally.owes_since_return = tally.owes_since_return || !claim.at_return.empty();
    if (owed.empty()) ++tally.paid_count;
  }
  // The catch-up that pursues these is repeated if it fails.
  for (const base::Version& version : claim.pursued) wanted.RemoveThrough(version);
  for (const base::Version& version : owed)
    tally.owes_future = tally.owes_future || version.hlc >= outlook.future;
  if (!owed.empty()) owed_.push_back({member.node_id(), claim.actor, std::move(owed)});
  if (!wanted.empty()) wanted_.push_back({member.node_id(), claim.actor, std::move(wanted)});
}

bool Debt::CanBePaid(const PeerMarks::Peer& peer, const Outlook& outlook) const {
  const EpochProgress& theirs = peer.heartbeat.progress;
  // No records move between two epochs, and such a disk may keep its node from the next.
  const bool is_stuck = theirs.epoch < outlook.epoch && theirs.disk != DiskState::kSound;
  return theirs.cluster_id == outlook.cluster_id && !is_stuck && !theirs.is_stale &&
         !peer_marks_.IsRolledBack(peer) && !peer_marks_.IsDisputed(peer.heartbeat.node_id);
}

Token Debt::Unpaid(const Token& writes, const Claim& claim, base::Hlc future) const {
  Token unpaid;
  if (writes.empty() || ledger_.Covers(writes)) return unpaid;
  const auto is_on_majority = [this](const base::Version& version) {
    return IsMajority(std::ranges::count_if(peer_marks_.members().others(), [&](const auto* each) {
      const PeerMarks::Peer* const peer = peer_marks_.Find(*each);
      return each->role == MemberRole::kVoter && peer != nullptr &&
             peer_marks_.Covers(*peer, {version});
    }));
  };
  for (const base::Version& version : writes) {
    if (ledger_.Covers({version})) continue;
    // One fast clock must not stop the others. But the mark also stands for earlier writes.
    const bool is_owed = version.hlc >= future ? !claim.has_fetched || is_on_majority(version)
                                               : !claim.fetched.Covers(version);
    if (is_owed) unpaid.Add(version);
  }
  return unpaid;
}

size_t Debt::CountHeard() const {
  const auto is_heard = [this](const Member* member) {
    return member->role == MemberRole::kVoter && peer_marks_.Find(*member) != nullptr &&
           !Awaits(member->node_id());
  };
  return (peer_marks_.is_voter() ? 1 : 0) +
         std::ranges::count_if(peer_marks_.members().others(), is_heard);
}

bool Debt::HasPaidSome() const {
  const auto is_covered = [this](const MemberWrites& each) { return ledger_.Covers(each.writes); };
  return std::ranges::any_of(owed_, is_covered) || std::ranges::any_of(wanted_, is_covered);
}

bool Debt::OwesSinceMeeting(NodeId node_id) const {
  const auto found = claims_.find(node_id);
  return found != claims_.end() && found->second.owes_meeting;
}

bool Debt::IsExhausted(NodeId node_id) const {
  const auto found = claims_.find(node_id);
  return found != claims_.end() && found->second.is_exhausted;
}

}  // namespace slipstream::gossip
