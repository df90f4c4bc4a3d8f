#include "gossip/marks/arrival.h"

#include "absl/strings/str_cat.h"
#include "gossip/contact.h"
#include "gossip/marks/vote_check.h"

namespace slipstream::gossip {
namespace {

// Whether this node is to vote and does not yet, though enough voters are there to admit it.
bool IsAboutToVote(const Roster& roster, const Ledger& ledger, const Roster::Peer& peer) {
  // A node with a new directory has no seat yet, but is called at the address of one.
  const bool is_called = roster.members().HasSeatOfSelf() || roster.IsReachedBy(peer.standing);
  const bool has_place = roster.is_voter() || (!ledger.votes() && is_called);
  if (roster.votes() || !has_place) return false;
  size_t count = 0;
  for (const Member* const member : roster.members().others()) {
    const Roster::Peer* const other = roster.Find(*member);
    if (member->role == MemberRole::kVoter && other != nullptr &&
        other->standing.membership.has_value())
      ++count;
  }
  return 2 * count > roster.voter_count() || count + 1 == roster.voter_count();
}

}  // namespace

void Arrival::OnMet(NodeId node_id, const Token& heads) {
  if (!has_arrived_) meetings_[node_id] = {.heads = heads};
}

void Arrival::OnExhausted(NodeId node_id) {
  if (!has_arrived_) meetings_[node_id].is_exhausted = true;
}

void Arrival::Review(absl::Time now) {
  if (has_arrived_) return;
  if (!started_at_.has_value()) started_at_ = now;
  const absl::Duration uptime = now - *started_at_;
  const auto& members = roster_.members().others();
  std::erase_if(meetings_,
                [this](const auto& each) { return roster_.Find(each.first) == nullptr; });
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
  if (awaited_.empty() && (reaches_any || roster_.votes())) has_arrived_ = true;
  next_review_ = absl::InfiniteFuture();
  for (const absl::Duration limit : {kCallBackTime, kSearchTime}) {
    if (!has_arrived_ && uptime < limit) next_review_ = *started_at_ + limit;
  }
}

std::string Arrival::AwaitedOf(const Member& member, absl::Duration uptime) const {
  const std::string& endpoint = member.endpoint;
  const Roster::Peer* const peer = roster_.Find(member);
  if (peer == nullptr) {
    const bool is_pending = member.state == PeerState::kUnknown && uptime < kCallBackTime;
    return is_pending ? absl::StrCat("it is calling ", endpoint) : "";
  }
  const Meeting& meeting = meetings_.at(member.node_id());
  const absl::optional<Membership>& theirs = peer->standing.membership;
  if (!roster_.has_epoch() && theirs.has_value() && theirs->epoch != 0) {
    return absl::StrCat("it is learning the epoch from ", endpoint);
  }
  const bool owes_round = roster_.has_epoch() ? IsAboutToVote(roster_, ledger_, *peer)
                                              : !ledger_.votes() && round_.Needs(member.node_id());
  if ((owes_round || !ledger_.Covers(meeting.heads)) && !meeting.is_exhausted) {
    return absl::StrCat("it is catching up with ", endpoint);
  }
  // A peer with other members may never call.
  const bool is_member = roster_.has_epoch()
                             ? roster_.is_voter()
                             : peer->standing.member_count == roster_.member_count();
  if (uptime < kCallBackTime && is_member && !Reaches(peer->standing, actor_)) {
    return absl::StrCat(endpoint, " does not reach it yet");
  }
  return "";
}

}  // namespace slipstream::gossip
