#include "gossip/marks/waits.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/version.h"
#include "gossip/marks/level.h"

namespace slipstream::gossip {

void Waits::Add(Wait wait, absl::Time now) {
  const absl::Time deadline = now + wait.timeout;
  const uint64_t poll = wait.needs_poll ? window_.NextPoll() : 0;
  if (wait.term != 0) ++serial_count_;
  waiting_.push_back({.wait = std::move(wait), .since = now, .deadline = deadline, .poll = poll});
}

void Waits::NoteSuperseded(const Superseded& superseded) {
  base::Version& by = superseded_[superseded.hlc];
  by = std::max(by, superseded.by);
  if (superseded_.size() > kSupersededMax) superseded_.erase(superseded_.begin());
}

void Waits::EndBy(absl::Time end) {
  for (Waiting& waiting : waiting_) waiting.deadline = std::min(waiting.deadline, end);
}

void Waits::Settle(absl::Time now, absl::FunctionRef<absl::Status(Level)> check, Answers& answers) {
  waiting_.remove_if([&](Waiting& waiting) {
    Wait& wait = waiting.wait;
    const absl::Status refusal = check(wait.level);
    absl::Status status;
    if (wait.term != 0 && wait.term != window_.lead().term) {
      status = OutcomeUnknown(wait, absl::AbortedError("the leader was replaced meanwhile"));
    } else if (!refusal.ok() || !IsReached(wait) || !window_.IsOver(waiting.poll)) {
      // Also while too few members are left: they may be back in a moment.
      if (now < waiting.deadline) return false;
      status = wait.level == Level::kOne ? TokenAhead(wait.token) : OutcomeUnknown(wait, refusal);
    } else if (wait.first_written != 0 && (wait.first_written <= peer_marks_.unsafe_through() ||
                                           IsBelowAFloor(wait.first_written))) {
      status = OutcomeUnknown(
          wait,
          absl::AbortedError(
              "its version is older than what the members have settled; check this node's clock"));
    } else if (IsMisdated(wait)) {
      status = OutcomeUnknown(
          wait, absl::AbortedError("a clock is wrong, so an earlier write of its key may win; "
                                   "`slipctl status` names that clock"));
    } else if (IsQuarantined(wait)) {
      status = OutcomeUnknown(
          wait, absl::DataLossError("its record is damaged, and may have no sound copy"));
    } else if (wait.doubted.hlc != 0 && IsBelowAFloor(wait.doubted.hlc)) {
      status = base::WithReason(
          absl::FailedPreconditionError("nobody can tell any more whether the write has lasted, as "
                                        "it is too old; read the key at level quorum"),
          kReasonWriteUntraceable);
    } else if (ledger_.MayBeLost(wait.doubted)) {
      status = base::WithReason(
          absl::FailedPreconditionError("nobody can tell whether the write has lasted, as its node "
                                        "lost its disk or its marks; read the key at level quorum"),
          kReasonWriteUntraceable);
    }
    if (wait.term != 0) --serial_count_;
    answers.push_back(
        [done = std::move(wait.done), status, superseded = SupersededOf(wait)]() mutable {
          done(status, std::move(superseded));
        });
    return true;
  });
}

bool Waits::IsReached(const Wait& wait) const {
  if (wait.is_pause) return false;
  if (wait.is_throttled) return !outruns_peers_;
  if (clock_ == Clock::kAwaited && (wait.needs_clock || wait.first_written != 0)) return false;
  if (debt_ > wait.debt_max || (wait.needs_known_debt && debt_ == DebtKind::kUnknown)) return false;
  if (wait.doubted.hlc != 0 && !ledger_.Covers({wait.doubted})) return false;
  if (wait.needs_all_present && !peer_marks_.AllPresentCover(wait.token)) return false;
  if (wait.level == Level::kOne) return ledger_.Covers(wait.token);
  if (MayBeShadowed(wait)) return false;
  size_t count = peer_marks_.CountCovering(wait.token);
  // A heartbeat may overtake the answer to the push, which alone says what was superseded.
  for (const auto& [node_id, peer] : peer_marks_.present()) {
    if (count > 0 && wait.first_written != 0 && peer_marks_.Votes(peer) &&
        peer_marks_.HasSynced(peer, wait.token) && is_pushing_(node_id, wait.token.Of(actor_))) {
      --count;
    }
  }
  return count >= MembersNeeded(wait.level, peer_marks_.voter_count());
}

// The others hold such versions back, so only that member knows their keys.
bool Waits::MayBeShadowed(const Wait& wait) const {
  if (wait.first_written == 0) return false;
  const base::Hlc future =
      base::HlcFromTime(base::TimeFromHlc(wait.first_written) + clock_skew_max_);
  const auto is_future = [future](const base::Version& head) { return head.hlc > future; };
  return std::ranges::any_of(peer_marks_.present(), [&](const auto& each) {
    return std::ranges::any_of(each.second.heartbeat.heads, is_future) &&
           is_pushing_(each.first, wait.token.Of(actor_));
  });
}

bool Waits::IsMisdated(const Wait& wait) const {
  if (wait.first_written == 0) return false;
  const auto has_lost_by_far = [this](const Superseded& each) {
    return base::TimeFromHlc(each.by.hlc) - base::TimeFromHlc(each.hlc) > clock_skew_max_;
  };
  const std::vector<Superseded> superseded = SupersededOf(wait);
  return clock_ == Clock::kWrong ||
         std::any_of(superseded.begin(), superseded.end(), has_lost_by_far);
}

// A floor also covers a write that no member ever got.
bool Waits::IsBelowAFloor(base::Hlc hlc) const {
  const auto& peers = peer_marks_.present();
  return hlc <= ledger_.floor() || std::any_of(peers.begin(), peers.end(), [hlc](const auto& each) {
           return hlc <= each.second.marks.floor();
         });
}

absl::Status Waits::TokenAhead(const Token& token) const {
  std::string mend =
      "nor has any member that it reaches: they are on a node that is away, were lost with its "
      "disk, or are of another cluster";
  for (const auto& [node_id, peer] : peer_marks_.present()) {
    if (!peer_marks_.Covers(peer, token)) continue;
    mend = absl::StrCat(peer_marks_.members().Find(node_id)->endpoint, " has them");
  }
  return base::WithReason(absl::UnavailableError(absl::StrCat(
                              "this node does not have all the writes asked for; ", mend)),
                          kReasonTokenAhead);
}

absl::Status Waits::OutcomeUnknown(const Wait& wait, const absl::Status& refusal) const {
  const size_t count = peer_marks_.voter_count();
  const std::string why =
      !refusal.ok()
          ? std::string(refusal.message())
          : absl::StrCat("level ", LevelName(wait.level), " takes ",
                         MembersNeeded(wait.level, count), " of ", count, " members, and ",
                         peer_marks_.CountCovering(wait.token), " confirmed it in time");
  return base::WithReason(
      absl::DeadlineExceededError(absl::StrCat("the write may or may not last: ", why)),
      kReasonOutcomeUnknown);
}

std::vector<Superseded> Waits::SupersededOf(const Wait& wait) const {
  std::vector<Superseded> found;
  if (wait.first_written == 0) return found;
  const base::Hlc last = wait.token.Of(actor_);
  for (auto each = superseded_.lower_bound(wait.first_written);
       each != superseded_.end() && each->first <= last; ++each) {
    found.push_back({.hlc = each->first, .by = each->second});
  }
  return found;
}

Token Waits::WantedFrom(const PeerMarks::Peer& peer, absl::Time since) const {
  Token wanted;
  for (const Waiting& waiting : waiting_) {
    if (waiting.since > since) break;
    if (waiting.wait.first_written != 0) continue;
    for (const base::Version& mark : peer.marks) {
      const base::Version asked{waiting.wait.token.Of(mark.actor), mark.actor};
      if (asked.hlc <= mark.hlc) wanted.Add(asked);
    }
  }
  return wanted;
}

std::vector<KeyPoll*> Waits::OpenPolls(uint64_t poll) {
  std::vector<KeyPoll*> open;
  for (const Waiting& waiting : waiting_) {
    if (waiting.poll > poll || window_.IsOver(waiting.poll)) continue;
    if (waiting.wait.key_poll != nullptr) open.push_back(waiting.wait.key_poll);
  }
  return open;
}

bool Waits::NeedSyncOf(const PeerMarks::Peer& peer) const {
  if (peer.synced == peer.marks || !peer_marks_.Votes(peer)) return false;
  return std::any_of(waiting_.begin(), waiting_.end(), [&](const Waiting& waiting) {
    const Wait& wait = waiting.wait;
    return wait.level != Level::kOne && peer_marks_.Covers(peer, wait.token) &&
           !peer_marks_.HasSynced(peer, wait.token);
  });
}

absl::Time Waits::oldest() const {
  for (const Waiting& waiting : waiting_) {
    if (!waiting.wait.is_throttled) return waiting.since;
  }
  return absl::InfiniteFuture();
}

absl::Time Waits::next_deadline() const {
  absl::Time next = absl::InfiniteFuture();
  for (const Waiting& waiting : waiting_) next = std::min(next, waiting.deadline);
  return next;
}

bool Waits::IsQuarantined(const Wait& wait) const {
  const auto is_awaited = [&](const base::Version& version) {
    const bool is_written = wait.first_written != 0 && version.actor == actor_ &&
                            version.hlc >= wait.first_written && wait.token.Covers(version);
    return is_written || version == wait.doubted;
  };
  return std::any_of(peer_marks_.quarantined().begin(), peer_marks_.quarantined().end(),
                     is_awaited);
}

}  // namespace slipstream::gossip
