#include "gossip/marks/roster.h"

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
#include "gossip/marks/level.h"
#include "gossip/marks/standing.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {
namespace {

uint64_t EpochOf(const Standing& standing) {
  return standing.membership.has_value() ? standing.membership->epoch : 0;
}

// Whether `standing` left its node before `known` did, though it answers a later call.
bool IsOutdated(const Standing& standing, const Standing& known) {
  return standing.actor == known.actor && EpochOf(standing) < EpochOf(known) &&
         standing.membership.has_value() &&
         (EpochOf(standing) == 0 ||
          standing.membership->cluster_id == known.membership->cluster_id);
}

bool Sees(const Standing& standing, NodeId node_id) {
  return std::any_of(
      standing.others.begin(), standing.others.end(),
      [node_id](const Sighting& other) { return other.node_id == node_id && other.is_reachable; });
}

absl::Status MembersDiffer(absl::string_view what) {
  return base::WithReason(absl::FailedPreconditionError(what), kReasonMembersDiffer);
}

}  // namespace

Roster::Roster(NodeId node_id, const Members* members, const Ledger* ledger,
               const std::vector<Sighting>& others)
    : node_id_(node_id), members_(*members), ledger_(*ledger) {
  for (const Sighting& other : others) sightings_[other.node_id] = other;
}

void Roster::OnMembersChanged() {
  std::erase_if(present_,
                [this](const auto& each) { return members_.FindReachable(each.first) == nullptr; });
  std::erase_if(believed_, [this](const auto& each) { return !members_.Has(each.first); });
  // One that never answered may be any of those that an earlier life knew.
  if (members_.Has(0)) return;
  std::erase_if(sightings_, [this](const auto& each) { return !members_.Has(each.first); });
}

Roster::Heard Roster::OnStanding(NodeId node_id, uint64_t call,
                                 const absl::optional<Standing>& standing) {
  if (members_.FindReachable(node_id) == nullptr) return Heard::kIgnored;
  Believed& believed = believed_[node_id];
  if (call < believed.call) return Heard::kIgnored;
  believed = {.call = call, .is_old = !standing.has_value()};
  // Whether another node at its endpoint is a member, gossip has yet to judge.
  if (!standing.has_value() || standing->node_id != node_id) {
    present_.erase(node_id);
    return Heard::kIgnored;
  }
  const Peer* const before = Find(node_id);
  if (before != nullptr && IsOutdated(*standing, before->standing)) return Heard::kIgnored;
  const bool is_first = before == nullptr || before->standing.actor != standing->actor;
  Peer& peer = present_[node_id];
  if (is_first) peer.marks = {};
  peer.marks.Add(standing->heads);
  peer.standing = *standing;
  Remember(*standing);
  return is_first ? Heard::kFirst : Heard::kAgain;
}

void Roster::Remember(const Standing& standing) {
  Sighting& sighting = sightings_[standing.node_id];
  if (sighting.actor != standing.actor) {
    sighting = {.node_id = standing.node_id,
                .actor = standing.actor,
                .is_rolled_back = sighting.is_rolled_back || standing.opened_lsn < sighting.lsn};
  }
  sighting.lsn = std::max(sighting.lsn, standing.lsn);
  const bool is_ready = standing.membership.has_value() && standing.membership->is_ready;
  if (standing.was_rolled_back && (standing.votes || is_ready)) sighting.is_rolled_back = false;
}

bool Roster::OnMark(NodeId node_id, base::ActorId actor, const base::Version& mark, base::Lsn lsn) {
  const auto peer = present_.find(node_id);
  if (peer == present_.end() || peer->second.standing.actor != actor) return false;
  peer->second.marks.Add(mark);
  Sighting& sighting = sightings_.at(node_id);
  sighting.lsn = std::max(sighting.lsn, lsn);
  return true;
}

absl::Status Roster::CheckVersions() const {
  for (const Member* const member : members_.others()) {
    const auto believed = believed_.find(member->node_id());
    if (believed == believed_.end() || !believed->second.is_old) continue;
    return base::WithReason(
        absl::FailedPreconditionError(absl::StrCat(
            member->endpoint, " runs a version without levels and tokens; upgrade it first")),
        kReasonMemberOld);
  }
  return absl::OkStatus();
}

absl::Status Roster::CheckMembers() const {
  SLIP_RETURN_IF_ERROR(CheckVersions());
  std::map<NodeId, absl::string_view> names = {{node_id_, "this node"}};
  for (const Member& member : members_.all()) {
    if (member.is_self || member.node_id() == 0) continue;
    // An epoch counts each node once. But a copy of this node would count itself, as this one does.
    if (has_epoch() && member.node_id() != node_id_) continue;
    const std::string& endpoint = member.endpoint;
    if (const auto [other, is_new] = names.emplace(member.node_id(), endpoint); !is_new) {
      return MembersDiffer(absl::StrCat(
          endpoint, " has the node id of ", other->second,
          "; name each node once in --peers, and start a copied node with an empty directory"));
    }
    const Peer* const peer = Find(member);
    if (!has_epoch() && peer != nullptr && !NamesSameMembers(peer->standing)) {
      return MembersDiffer(absl::StrCat("the ", peer->standing.member_count, " members of ",
                                        endpoint, " are not the ", member_count(),
                                        " of this node; give all the same --peers"));
    }
  }
  return absl::OkStatus();
}

// Who cannot be reached may have another node id by now, so only their number counts.
bool Roster::NamesSameMembers(const Standing& standing) const {
  const auto is_further = [this](const Sighting& other) {
    return other.is_reachable && other.node_id != node_id_ && !present_.contains(other.node_id);
  };
  if (standing.member_count != member_count()) return false;
  const size_t further_count =
      std::count_if(standing.others.begin(), standing.others.end(), is_further);
  return 1 + present_.size() + further_count <= member_count();
}

absl::Status Roster::CheckStanding() const {
  SLIP_RETURN_IF_ERROR(electorate_.refusal);
  return CheckMembers();
}

absl::Status Roster::Check(Level level) const {
  SLIP_RETURN_IF_ERROR(CheckStanding());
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

bool Roster::Votes(const Peer& peer) const {
  return peer.standing.votes && IsInEpoch(peer) && !IsRolledBack(peer);
}

bool Roster::votes() const {
  if (has_epoch()) return electorate_.is_voter && electorate_.is_ready && ledger_.votes();
  // Who is alone has nobody to catch up with.
  return members_.others().empty() || ledger_.votes();
}

bool Roster::IsInEpoch(const Peer& peer) const {
  return EpochOf(peer.standing) == electorate_.epoch &&
         (!has_epoch() || peer.standing.membership->cluster_id == electorate_.cluster_id);
}

bool Roster::IsRolledBack(const Peer& peer) const {
  return sightings_.at(peer.standing.node_id).is_rolled_back;
}

bool Roster::Covers(const Peer& peer, const Token& token) const {
  return ledger_.Implies(peer.marks, token);
}

size_t Roster::CountCovering(const Token& token) const {
  size_t count = votes() && ledger_.Covers(token) ? 1 : 0;
  for (const auto& [node_id, peer] : present_) {
    if (Votes(peer) && Covers(peer, token)) ++count;
  }
  return count;
}

bool Roster::Runs(base::ActorId actor) const {
  return std::any_of(present_.begin(), present_.end(),
                     [actor](const auto& each) { return each.second.standing.actor == actor; });
}

bool Roster::IsReachedBy(const Standing& standing) const { return Sees(standing, node_id_); }

bool Roster::IsSeen(NodeId node_id) const {
  return std::any_of(present_.begin(), present_.end(),
                     [node_id](const auto& each) { return Sees(each.second.standing, node_id); });
}

std::vector<const Member*> Roster::Disputed(const Standing& standing) const {
  std::vector<const Member*> disputed;
  const Peer* const before = Find(standing.node_id);
  if (before == nullptr) return disputed;
  for (const Sighting& other : standing.others) {
    const Member* const member = members_.Find(other.node_id);
    if (member == nullptr || member->is_reachable() == other.is_reachable) continue;
    // A link that is cut for good is no news.
    if (Sees(before->standing, other.node_id) != other.is_reachable) disputed.push_back(member);
  }
  return disputed;
}

std::vector<Sighting> Roster::Others() const {
  std::vector<Sighting> others;
  for (const auto& [node_id, sighting] : sightings_) {
    others.emplace_back(sighting).is_reachable = present_.contains(node_id);
  }
  return others;
}

size_t Roster::member_count() const {
  return has_epoch() ? electorate_.member_count : members_.others().size() + 1;
}

const Roster::Peer* Roster::Find(NodeId node_id) const {
  const auto peer = present_.find(node_id);
  return peer == present_.end() ? nullptr : &peer->second;
}

const Roster::Peer* Roster::Find(const Member& member) const {
  // A copy of a member has its node id, and is left out.
  return member.is_reachable() ? Find(member.node_id()) : nullptr;
}

}  // namespace slipstream::gossip
