#include "gossip/marks/arrival.h"

#include "absl/strings/str_cat.h"
#include "gossip/contact.h"
#include "gossip/marks/vote_check.h"

namespace slipstream::gossip {
namespace {

// Whether this node is to vote and does not yet, though enough voters are there to admit it.
bool IsAboutToVote(const PeerMarks& peer_marks, const Ledger& ledger, const PeerMarks::Peer& peer) {
  // A node with a new directory has no seat yet, but is called at the address of one.
  const bool is_called =
      peer_marks.members().HasSeatOfSelf() || peer_marks.IsReachedBy(peer.heartbeat);
  const bool has_place =
      peer_marks.is_voter() || peer_marks.is_joining() || (!ledger.votes() && is_called);
  if (peer_marks.votes() || !has_place) return false;
  size_t count = 0;
  for (const Member* const member : peer_marks.members().others()) {
    if (member->role == MemberRole::kVoter && peer_marks.Find(*member) != nullptr) ++count;
  }
  const bool are_all_others = count + 1 == peer_marks.voter_count() && !peer_marks.is_joining();
  return 2 * count > peer_marks.voter_count() || are_all_others;
}

// Whether the heartbeat of `member`, which is not present, is worth waiting for.
bool IsAboutToAnswer(const PeerMarks& peer_marks, const Member& member) {
  // One that has answered as an address of --join has yet to answer as a member.
  if (member.is_reachable()) return true;
  if (member.state != PeerState::kUnreachable) return member.state == PeerState::kUnknown;
  // The first call may have come before the network, and this voter may be needed to admit the
  // node.
  const bool is_non_voter =
      !peer_marks.is_voter() && !peer_marks.is_joining() && !peer_marks.members().HasSeatOfSelf();
  return !peer_marks.votes() && !is_non_voter && member.role == MemberRole::kVoter &&
         peer_marks.IsSeen(member.admitted);
}

}  // namespace

void Arrival::Review(absl::Time now) {
  if (has_arrived_) return;
  if (!started_at_.has_value()) started_at_ = now;
  const absl::Duration uptime = now - *started_at_;
  const auto& members = peer_marks_.members().others();
  awaited_.clear();
  bool reaches_any = false;
  for (const Member* const member : members) {
    if (!IsSeated(member->role)) continue;
    reaches_any = reaches_any || member->is_reachable();
    if (awaited_.empty()) awaited_ = AwaitedOf(*member, uptime);
  }
  const bool is_searching = !members.empty() && !reaches_any && uptime < kSearchTime;
  if (awaited_.empty() && is_searching) awaited_ = "it reaches no peer yet";
  // A node that may be empty, and is cut off, has its filling still before it.
  if (awaited_.empty() && (reaches_any || peer_marks_.votes())) has_arrived_ = true;
  next_review_ = absl::InfiniteFuture();
  for (const absl::Duration limit : {kCallBackTime, kSearchTime}) {
    if (!has_arrived_ && uptime < limit) next_review_ = *started_at_ + limit;
  }
}

// An emptied node finds its seat by a call to that seat's address, or by being called there. It may
// have learned the epoch before either.
void Arrival::ReviewOutside(absl::Time now) {
  if (!started_at_.has_value()) started_at_ = now;
  awaited_.clear();
  next_review_ = absl::InfiniteFuture();
  if (has_arrived_ || now >= *started_at_ + kCallBackTime) return;
  for (const Member* const member : peer_marks_.members().others()) {
    // Some non-voter is always away.
    const bool is_silent =
        member->state == PeerState::kUnknown ||
        (member->state == PeerState::kUnreachable && member->role == MemberRole::kVoter);
    if (member->seat == 0 || !IsSeated(member->role) || !is_silent) continue;
    awaited_ = absl::StrCat("it may have to take the place of ", member->endpoint);
    next_review_ = *started_at_ + kCallBackTime;
    return;
  }
}

std::string Arrival::AwaitedOf(const Member& member, absl::Duration uptime) const {
  const std::string& endpoint = member.endpoint;
  const PeerMarks::Peer* const peer = peer_marks_.Find(member);
  if (peer == nullptr) {
    const bool is_pending = uptime < kCallBackTime && IsAboutToAnswer(peer_marks_, member);
    return is_pending ? absl::StrCat("it is calling ", endpoint) : "";
  }
  if (peer_marks_.IsDisputed(member.node_id())) return "";
  if (!peer_marks_.has_epoch() && peer->heartbeat.progress.epoch != 0) {
    return absl::StrCat("it is learning the epoch from ", endpoint);
  }
  const bool owes_round =
      peer_marks_.has_epoch()
          ? IsAboutToVote(peer_marks_, ledger_, *peer)
          : !ledger_.votes() && (round_.Needs(member.node_id()) || peer_marks_.CanFound());
  // A record that is held back, or that the member has lost, fails every catch-up until it is
  // fixed.
  if ((owes_round || debt_.OwesSinceMeeting(member.node_id())) &&
      !debt_.IsExhausted(member.node_id())) {
    return absl::StrCat("it is catching up with ", endpoint);
  }
  // A peer with other members may never call.
  const bool is_member = peer_marks_.has_epoch()
                             ? peer_marks_.is_voter()
                             : peer->heartbeat.member_count == peer_marks_.member_count();
  if (uptime < kCallBackTime && is_member && !Reaches(peer->heartbeat, actor_)) {
    return absl::StrCat(endpoint, " does not reach it yet");
  }
  return "";
}

}  // namespace slipstream::gossip
