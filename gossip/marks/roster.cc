#include "gossip/marks/roster.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "base/error_reason.h"
#include "base/status_macros.h"

namespace slipstream::gossip {
namespace {

absl::Status MembersDiffer(absl::string_view what) {
  return base::WithReason(absl::FailedPreconditionError(what), kReasonMembersDiffer);
}

}  // namespace

Roster::Roster(uint64_t node_id, const Ledger* ledger, const std::vector<Sighting>& others)
    : node_id_(node_id), ledger_(ledger) {
  for (const Sighting& other : others) sightings_[other.node_id] = other;
}

void Roster::SetMembers(const std::vector<Contact>& contacts) {
  std::map<std::string, Member> before = std::exchange(members_, {});
  for (const Contact& contact : contacts) {
    Member& member = members_[contact.endpoint] = std::move(before[contact.endpoint]);
    if (!contact.is_reachable || contact.node_id != member.contact.node_id) member.standing.reset();
    member.contact = contact;
  }
  // One that never answered may be any of those that an earlier life knew.
  if (FindNode(0) != nullptr) return;
  std::erase_if(sightings_, [this](const auto& each) { return FindNode(each.first) == nullptr; });
}

Roster::Heard Roster::OnStanding(const std::string& endpoint, uint64_t call,
                                 const absl::optional<Standing>& standing) {
  const auto found = members_.find(endpoint);
  if (found == members_.end() || !found->second.contact.is_reachable) return Heard::kIgnored;
  Member& member = found->second;
  if (call < member.believed_call) return Heard::kIgnored;
  member.believed_call = call;
  member.is_old = !standing.has_value();
  // Whether another node at this endpoint is a member, gossip has yet to judge.
  if (member.is_old || standing->node_id != member.contact.node_id) {
    member.standing.reset();
    return Heard::kIgnored;
  }
  const bool is_first = !member.standing.has_value() || member.standing->actor != standing->actor;
  if (is_first) member.marks = {};
  member.marks.Add(standing->heads);
  member.standing = standing;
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
  if (standing.was_rolled_back && standing.votes) sighting.is_rolled_back = false;
}

bool Roster::OnMark(const std::string& endpoint, base::ActorId actor, const base::Version& mark,
                    base::Lsn lsn) {
  const auto found = members_.find(endpoint);
  if (found == members_.end()) return false;
  Member& member = found->second;
  if (!member.standing.has_value() || member.standing->actor != actor) return false;
  member.marks.Add(mark);
  Sighting& sighting = sightings_.at(member.contact.node_id);
  sighting.lsn = std::max(sighting.lsn, lsn);
  return true;
}

absl::Status Roster::CheckVersions() const {
  for (const auto& [endpoint, member] : members_) {
    if (!member.is_old) continue;
    return base::WithReason(
        absl::FailedPreconditionError(
            absl::StrCat(endpoint, " runs a version without levels and tokens; upgrade it first")),
        kReasonMemberOld);
  }
  return absl::OkStatus();
}

absl::Status Roster::CheckMembers() const {
  SLIP_RETURN_IF_ERROR(CheckVersions());
  std::map<uint64_t, absl::string_view> names = {{node_id_, "this node"}};
  for (const auto& [endpoint, member] : members_) {
    if (member.contact.node_id == 0) continue;
    if (const auto [other, is_new] = names.emplace(member.contact.node_id, endpoint); !is_new) {
      return MembersDiffer(absl::StrCat(
          endpoint, " has the node id of ", other->second,
          "; name each node once in --peers, and start a copied node with an empty directory"));
    }
    if (member.standing.has_value() && !NamesSameMembers(*member.standing)) {
      return MembersDiffer(absl::StrCat("the ", member.standing->member_count, " members of ",
                                        endpoint, " are not the ", member_count(),
                                        " of this node; give all the same --peers"));
    }
  }
  return absl::OkStatus();
}

// Who cannot be reached may have another node id by now, so only their number counts.
bool Roster::NamesSameMembers(const Standing& standing) const {
  std::set<uint64_t> node_ids = {node_id_};
  for (const auto& [endpoint, member] : members_) {
    if (member.standing.has_value()) node_ids.insert(member.contact.node_id);
  }
  for (const Sighting& other : standing.others) {
    if (other.is_reachable) node_ids.insert(other.node_id);
  }
  return standing.member_count == member_count() && node_ids.size() <= member_count();
}

absl::Status Roster::Check(Level level) const {
  SLIP_RETURN_IF_ERROR(CheckMembers());
  constexpr absl::string_view kNoVote = " has yet to catch up with every member";
  std::vector<std::string> missing;
  if (!votes()) missing.push_back(absl::StrCat("this node", kNoVote));
  for (const auto& [endpoint, member] : members_) {
    if (Votes(member)) continue;
    missing.push_back(
        absl::StrCat(endpoint, member.standing.has_value() ? kNoVote : " is not reachable"));
  }
  const size_t needed = MembersNeeded(level, member_count());
  if (member_count() - missing.size() >= needed) return absl::OkStatus();
  return base::WithReason(absl::UnavailableError(absl::StrCat(
                              "level ", LevelName(level), " takes ", needed, " of ", member_count(),
                              " members: ", absl::StrJoin(missing, "; "))),
                          kReasonLevelUnreachable);
}

bool Roster::Votes(const Member& member) const {
  return member.standing.has_value() && member.standing->votes &&
         !sightings_.at(member.contact.node_id).is_rolled_back;
}

bool Roster::Covers(const Member& member, const Token& token) const {
  return member.standing.has_value() && ledger_->Implies(member.marks, token);
}

size_t Roster::CountCovering(const Token& token) const {
  size_t count = votes() && ledger_->Covers(token) ? 1 : 0;
  for (const auto& [endpoint, member] : members_) {
    if (Votes(member) && Covers(member, token)) ++count;
  }
  return count;
}

bool Roster::Runs(base::ActorId actor) const {
  return std::any_of(members_.begin(), members_.end(), [actor](const auto& each) {
    return each.second.standing.has_value() && each.second.standing->actor == actor;
  });
}

bool Roster::IsReachedBy(const Standing& standing) const {
  return std::any_of(standing.others.begin(), standing.others.end(), [this](const Sighting& other) {
    return other.node_id == node_id_ && other.is_reachable;
  });
}

std::vector<Sighting> Roster::Others() const {
  std::map<uint64_t, Sighting> sightings = sightings_;
  for (const auto& [endpoint, member] : members_) {
    if (member.standing.has_value()) sightings.at(member.contact.node_id).is_reachable = true;
  }
  std::vector<Sighting> others;
  for (const auto& [node_id, sighting] : sightings) others.push_back(sighting);
  return others;
}

const Roster::Member* Roster::FindNode(uint64_t node_id) const {
  for (const auto& [endpoint, member] : members_) {
    if (member.contact.node_id == node_id) return &member;
  }
  return nullptr;
}

}  // namespace slipstream::gossip
