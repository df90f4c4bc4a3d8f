#include "gossip/members.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "gossip/node_check.h"

namespace slipstream::gossip {

const Member* Members::At(absl::string_view endpoint) const {
  for (const Member& member : all_) {
    if (member.endpoint == endpoint) return &member;
  }
  return nullptr;
}

const Member* Members::Find(NodeId node_id) const {
  const Member* found = nullptr;
  for (const Member* const member : others_) {
    if (!member->summary.has_value() || member->node_id() != node_id) continue;
    if (member->is_reachable()) return member;
    // A node that has moved stands under its old endpoint, too.
    if (member->state == PeerState::kUnreachable) found = member;
  }
  return found;
}

const Member* Members::FindReachable(NodeId node_id) const {
  const Member* const member = Find(node_id);
  return member != nullptr && member->is_reachable() ? member : nullptr;
}

bool Members::Has(NodeId node_id) const {
  return std::any_of(others_.begin(), others_.end(),
                     [node_id](const Member* member) { return member->node_id() == node_id; });
}

void Members::SetEndpoints(const std::vector<std::string>& endpoints) {
  std::vector<Member> members;
  for (const std::string& endpoint : endpoints) {
    SLIP_CHECK(std::count(endpoints.begin(), endpoints.end(), endpoint) == 1);
    if (const Member* const known = At(endpoint)) {
      members.push_back(*known);
    } else {
      members.push_back(
          {.endpoint = endpoint,
           .error = absl::UnavailableError(absl::StrCat(endpoint, ": not tried yet"))});
    }
  }
  all_ = std::move(members);
  ListOthers();
}

void Members::OnAnswered(absl::string_view endpoint, const NodeSummary& theirs,
                         const NodeSummary& own, absl::Duration took, absl::Time now) {
  Member& member = Change(endpoint);
  took = std::min(took, kRoundTripMax);
  if (member.is_reachable()) took = std::min(took, (7 * member.round_trip + took) / 8);
  member.last_seen = now;
  member.summary = theirs;
  Judge(own, member);
  member.round_trip = member.is_reachable() ? took : absl::ZeroDuration();
  member.is_self = member.state == PeerState::kSelf;
  ListOthers();
}

void Members::Judge(const NodeSummary& own, Member& member) const {
  const NodeSummary& theirs = *member.summary;
  member.error = CheckCluster(theirs.cluster_name, own.cluster_name);
  if (!member.error.ok() || IsSameRun(theirs, own)) {
    member.state = member.error.ok() ? PeerState::kSelf : PeerState::kForeign;
    return;
  }
  if (theirs.node_id == own.node_id) {
    member.error = SharedIdError(member.endpoint, theirs, "this node", own);
  }
  for (const Member& other : all_) {
    if (&other == &member || !other.is_reachable() || other.node_id() != theirs.node_id) continue;
    member.error = SharedIdError(member.endpoint, theirs, other.endpoint, *other.summary);
  }
  member.state = member.error.ok() ? PeerState::kReachable : PeerState::kConflict;
}

void Members::OnSilent(absl::string_view endpoint, const absl::Status& error) {
  SLIP_CHECK(!error.ok());
  Member& member = Change(endpoint);
  member.state = PeerState::kUnreachable;
  member.error = error;
  member.round_trip = absl::ZeroDuration();
}

void Members::OnHeard(const Member& member, const NodeSummary& theirs) {
  SLIP_CHECK(member.node_id() == theirs.node_id);
  Change(member.endpoint).summary = theirs;
}

Member& Members::Change(absl::string_view endpoint) {
  const Member* const member = At(endpoint);
  SLIP_CHECK(member != nullptr);
  return all_[member - all_.data()];
}

void Members::ListOthers() {
  others_.clear();
  for (const Member& member : all_) {
    if (!member.is_self) others_.push_back(&member);
  }
}

}  // namespace slipstream::gossip
