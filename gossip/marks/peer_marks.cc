#include "gossip/marks/peer_marks.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/level.h"
#include "gossip/marks/vote_check.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {
namespace {

// Whether `heartbeat` left its node before `known` did, though it answers a later call.
bool IsOutdated(const Heartbeat& heartbeat, const Heartbeat& known) {
  const EpochProgress& told = heartbeat.progress;
  return heartbeat.actor == known.actor && told.epoch < known.progress.epoch &&
         (told.epoch == 0 || told.cluster_id == known.progress.cluster_id);
}

bool Sees(const Heartbeat& heartbeat, NodeId node_id) {
  return std::any_of(
      heartbeat.others.begin(), heartbeat.others.end(),
      [node_id](const Sighting& other) { return other.node_id == node_id && other.is_reachable; });
}

absl::Status MembersDiffer(absl::string_view what) {
  return base::WithReason(absl::FailedPreconditionError(what), kReasonMembersDiffer);
}

}  // namespace

PeerMarks::PeerMarks(NodeId node_id, const PeerTable* members, const Ledger* ledger,
                     const std::vector<Sighting>& others)
    : node_id_(node_id), members_(*members), ledger_(*ledger) {
  for (const Sighting& other : others) sightings_[other.node_id] = other;
}

void PeerMarks::OnMembersChanged() {
  std::erase_if(present_,
                [this](const auto& each) { return members_.FindReachable(each.first) == nullptr; });
  std::erase_if(last_calls_, [this](const auto& each) { return !members_.Has(each.first); });
  // One that never answered may be any of those that an earlier life knew.
  if (members_.Has(0)) return;
  std::erase_if(sightings_, [this](const auto& each) { return !members_.Has(each.first); });
}

PeerMarks::Heard PeerMarks::OnHeartbeat(NodeId node_id, uint64_t call, const Heartbeat& heartbeat) {
  if (members_.FindReachable(node_id) == nullptr) return Heard::kIgnored;
  uint64_t& last_call = last_calls_[node_id];
  if (call < last_call) return Heard::kIgnored;
  last_call = call;
  // Whether another node at its endpoint is a member, gossip has yet to judge.
  if (heartbeat.node_id != node_id) {
    present_.erase(node_id);
    return Heard::kIgnored;
  }
  const Peer* const before = Find(node_id);
  if (before != nullptr && IsOutdated(heartbeat, before->heartbeat)) return Heard::kIgnored;
  const bool is_first = before == nullptr || before->heartbeat.actor != heartbeat.actor;
  Peer& peer = present_[node_id];
  if (is_first) peer = {};
  peer.marks.Add(heartbeat.heads);
  if (!heartbeat.is_unsynced) peer.synced.Add(heartbeat.heads);
  peer.heartbeat = heartbeat;
  Remember(heartbeat);
  return is_first ? Heard::kFirst : Heard::kAgain;
}

void PeerMarks::Remember(const Heartbeat& heartbeat) {
  Sighting& sighting = sightings_[heartbeat.node_id];
  if (sighting.actor != heartbeat.actor) {
    sighting = {.node_id = heartbeat.node_id,
                .actor = heartbeat.actor,
                .is_rolled_back = sighting.is_rolled_back || heartbeat.opened_lsn < sighting.lsn};
  }
  sighting.lsn = std::max(sighting.lsn, heartbeat.lsn);
  const bool is_ready = heartbeat.progress.is_ready;
  if (heartbeat.was_rolled_back && (heartbeat.votes || is_ready)) sighting.is_rolled_back = false;
}

bool PeerMarks::OnMark(NodeId node_id, base::ActorId actor, const base::Version& mark,
                       base::Lsn lsn) {
  const auto peer = present_.find(node_id);
  if (peer == present_.end() || peer->second.heartbeat.actor != actor) return false;
  peer->second.marks.Add(mark);
  Sighting& sighting = sightings_.at(node_id);
  sighting.lsn = std::max(sighting.lsn, lsn);
  return true;
}

// Founding takes every peer, as nothing has settled yet who the members are.
bool PeerMarks::CanFound() const {
  const auto takes_part = [this](const Member* member) {
    const Peer* const peer = Find(*member);
    // Until a peer reaches this node, it may yet turn out to have other members.
    return peer != nullptr && IsInEpoch(*peer) && IsReachedBy(peer->heartbeat);
  };
  return !has_epoch() &&
         std::all_of(members_.others().begin(), members_.others().end(), takes_part) &&
         CheckMembers().ok();
}

absl::Status PeerMarks::CheckMembers() const {
  std::map<NodeId, absl::string_view> names = {{node_id_, "this node"}};
  for (const Member& member : members_.all()) {
    if (member.is_self || member.node_id() == 0) continue;
    // An epoch counts each node once. But a copy of this node would count itself, as this one does.
    if (has_epoch() && (member.node_id() != node_id_ || IsOriginal())) continue;
    const std::string& endpoint = member.endpoint;
    if (const auto [other, is_new] = names.emplace(member.node_id(), endpoint); !is_new) {
      return MembersDiffer(absl::StrCat(
          endpoint, " has the node id of ", other->second,
          "; name each node once in --peers, and run `slipctl member start-over` on a copy"));
    }
    const Peer* const peer = Find(member);
    if (!has_epoch() && peer != nullptr && !NamesSameMembers(peer->heartbeat)) {
      return MembersDiffer(absl::StrCat("the ", peer->heartbeat.member_count, " members of ",
                                        endpoint, " are not the ", member_count(),
                                        " of this node; give all the same --peers"));
    }
  }
  return absl::OkStatus();
}

bool PeerMarks::IsOriginal() const {
  const size_t count = is_voter() ? 1 : 0;
  size_t witness_count = 0;
  for (const auto& [node_id, peer] : present_) {
    if (Votes(peer) && Reaches(peer.heartbeat, quorum_rule_.actor)) ++witness_count;
  }
  return witness_count > 0 && 2 * (count + witness_count) > voter_count();
}

// An unreachable member may have a new node id, so only the number of such members counts.
bool PeerMarks::NamesSameMembers(const Heartbeat& heartbeat) const {
  const auto is_further = [this](const Sighting& other) {
    return other.is_reachable && other.node_id != node_id_ && !present_.contains(other.node_id);
  };
  if (heartbeat.member_count != member_count()) return false;
  const size_t further_count =
      std::count_if(heartbeat.others.begin(), heartbeat.others.end(), is_further);
  return 1 + present_.size() + further_count <= member_count();
}

absl::Status PeerMarks::CheckSelf() const {
  SLIP_RETURN_IF_ERROR(quorum_rule_.refusal);
  return CheckMembers();
}

absl::Status PeerMarks::Check(Level level) const {
  SLIP_RETURN_IF_ERROR(CheckSelf());
  const absl::string_view no_vote =
      has_epoch() ? " has yet to catch up" : " has yet to catch up with every member";
  size_t count = votes() ? 1 : 0;
  std::vector<std::string> missing;
  if (!votes() && is_voter()) missing.push_back(absl::StrCat("this node", no_vote));
  for (const Member* const member : members_.others()) {
    const Peer* const peer = Find(*member);
    if (peer != nullptr && Votes(*peer)) {
      ++count;
    } else if (member->role == MemberRole::kVoter) {
      missing.push_back(
          absl::StrCat(member->endpoint, peer != nullptr ? no_vote : " is not reachable"));
    }
  }
  const size_t needed = MembersNeeded(level, voter_count());
  if (count >= needed) return absl::OkStatus();
  return base::WithReason(absl::UnavailableError(absl::StrCat(
                              "level ", LevelName(level), " takes ", needed, " of ", voter_count(),
                              voter_count() == member_count() ? " members: " : " voters: ",
                              absl::StrJoin(missing, "; "))),
                          kReasonLevelUnreachable);
}

bool PeerMarks::Votes(const Peer& peer) const {
  return peer.heartbeat.votes && IsInEpoch(peer) && !IsRolledBack(peer);
}

bool PeerMarks::votes() const {
  if (has_epoch()) return quorum_rule_.is_voter && quorum_rule_.is_ready && ledger_.votes();
  // Who is alone has nobody to catch up with.
  return members_.others().empty() || ledger_.votes();
}

bool PeerMarks::IsInEpoch(const Peer& peer) const {
  const EpochProgress& theirs = peer.heartbeat.progress;
  return theirs.epoch == quorum_rule_.epoch && theirs.cluster_id == quorum_rule_.cluster_id &&
         theirs.tag == quorum_rule_.tag && !IsDisputed(peer.heartbeat.node_id);
}

bool PeerMarks::IsRolledBack(const Peer& peer) const {
  return sightings_.at(peer.heartbeat.node_id).is_rolled_back;
}

bool PeerMarks::Covers(const Peer& peer, const Token& token) const {
  return ledger_.Implies(peer.marks, token);
}

bool PeerMarks::HasSynced(const Peer& peer, const Token& token) const {
  return ledger_.Implies(peer.synced, token);
}

size_t PeerMarks::CountCovering(const Token& token) const {
  size_t count = votes() && ledger_.Covers(token) ? 1 : 0;
  for (const auto& [node_id, peer] : present_) {
    if (Votes(peer) && HasSynced(peer, token)) ++count;
  }
  return count;
}

bool PeerMarks::AllPresentCover(const Token& token) const {
  return std::all_of(present_.begin(), present_.end(), [&](const auto& each) {
    const Peer& peer = each.second;
    const EpochProgress& progress = peer.heartbeat.progress;
    const bool takes_writes = IsInEpoch(peer) && progress.disk == DiskState::kSound &&
                              !progress.is_stale && !progress.is_recovering;
    return !takes_writes || Covers(peer, token);
  });
}

bool PeerMarks::Runs(base::ActorId actor) const {
  return std::any_of(present_.begin(), present_.end(),
                     [actor](const auto& each) { return each.second.heartbeat.actor == actor; });
}

bool PeerMarks::IsReachedBy(const Heartbeat& heartbeat) const { return Sees(heartbeat, node_id_); }

bool PeerMarks::ReachesVoter() const {
  return std::any_of(members_.others().begin(), members_.others().end(),
                     [this](const Member* member) {
                       return member->role == MemberRole::kVoter && Find(*member) != nullptr;
                     });
}

bool PeerMarks::IsSeen(NodeId node_id) const {
  return std::any_of(present_.begin(), present_.end(),
                     [node_id](const auto& each) { return Sees(each.second.heartbeat, node_id); });
}

std::vector<const Member*> PeerMarks::SeenOtherwise(const Heartbeat& heartbeat) const {
  std::vector<const Member*> differing;
  const Peer* const before = Find(heartbeat.node_id);
  if (before == nullptr) return differing;
  for (const Sighting& other : heartbeat.others) {
    const Member* const member = members_.Find(other.node_id);
    if (member == nullptr || member->is_reachable() == other.is_reachable) continue;
    // A link that is cut for good is no news.
    if (Sees(before->heartbeat, other.node_id) != other.is_reachable) differing.push_back(member);
  }
  return differing;
}

std::vector<Sighting> PeerMarks::Others() const {
  std::vector<Sighting> others;
  for (const auto& [node_id, sighting] : sightings_) {
    others.emplace_back(sighting).is_reachable = present_.contains(node_id);
  }
  return others;
}

size_t PeerMarks::member_count() const {
  return has_epoch() ? quorum_rule_.member_count : members_.others().size() + 1;
}

const PeerMarks::Peer* PeerMarks::Find(NodeId node_id) const {
  const auto peer = present_.find(node_id);
  return peer == present_.end() ? nullptr : &peer->second;
}

const PeerMarks::Peer* PeerMarks::Find(const Member& member) const {
  // A copy of a member has its node id, and is left out.
  return member.is_reachable() ? Find(member.node_id()) : nullptr;
}

}  // namespace slipstream::gossip
