#include "gossip/peer_table.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "gossip/contact.h"
#include "gossip/node_check.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {
namespace {

// Whether `node_id`, which answers at `contact`, is admitted in the seat of another contact.
template <typename Contacts, typename One>
bool HasTwin(const Contacts& contacts, const One& contact, NodeId node_id) {
  if (contact.admitted == node_id) return false;
  return std::any_of(contacts.begin(), contacts.end(), [node_id](const One& other) {
    return IsSeated(other.role) && other.admitted == node_id;
  });
}

// Returns where `node_id` begins in `sorted`, or would.
auto FirstWith(const std::vector<std::pair<NodeId, const Member*>>& sorted, NodeId node_id) {
  return std::partition_point(sorted.begin(), sorted.end(),
                              [node_id](const auto& each) { return each.first < node_id; });
}

}  // namespace

const Member* PeerTable::At(absl::string_view endpoint) const {
  const auto found = by_endpoint_.find(endpoint);
  return found == by_endpoint_.end() ? nullptr : found->second;
}

const Member* PeerTable::Find(NodeId node_id) const {
  const Member* found = nullptr;
  for (auto each = FirstWith(by_node_id_, node_id);
       each != by_node_id_.end() && each->first == node_id; ++each) {
    const Member* const member = each->second;
    if (!member->summary.has_value()) continue;
    if (member->is_reachable()) return member;
    // A node that has moved stands under its old endpoint, too.
    if (member->state == PeerState::kUnreachable) found = member;
  }
  return found;
}

const Member* PeerTable::FindReachable(NodeId node_id) const {
  const Member* const member = Find(node_id);
  return member != nullptr && member->is_reachable() ? member : nullptr;
}

bool PeerTable::Has(NodeId node_id) const {
  const auto found = FirstWith(by_node_id_, node_id);
  return found != by_node_id_.end() && found->first == node_id;
}

bool PeerTable::HasSeatOfSelf() const {
  return std::any_of(all_.begin(), all_.end(), [](const Member& member) {
    return member.is_self && member.seat != 0 && IsSeated(member.role);
  });
}

void PeerTable::SetContacts(const std::vector<Contact>& contacts) {
  std::vector<Member> members;
  for (const Contact& contact : contacts) {
    SLIP_CHECK(std::none_of(members.begin(), members.end(), [&contact](const Member& other) {
      return other.endpoint == contact.endpoint;
    }));
    const Member* const known = At(contact.endpoint);
    // Who has answered there may have got another seat since.
    const bool is_twin = known != nullptr && known->is_reachable() &&
                         contact.role != MemberRole::kOutsider &&
                         HasTwin(contacts, contact, known->node_id());
    Member& member = members.emplace_back(known != nullptr ? *known : Member());
    if (known == nullptr || is_twin) {
      member = {.error = absl::UnavailableError(absl::StrCat(contact.endpoint, ": not tried yet"))};
    }
    member.endpoint = contact.endpoint;
    member.role = contact.role;
    member.seat = contact.seat;
    member.admitted = contact.admitted;
    member.machine = contact.machine;
  }
  by_endpoint_.clear();
  all_ = std::move(members);
  for (const Member& member : all_) by_endpoint_[member.endpoint] = &member;
  ListOthers();
}

void PeerTable::OnAnswered(absl::string_view endpoint, const NodeSummary& theirs,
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

void PeerTable::Judge(const NodeSummary& own, Member& member) const {
  const NodeSummary& theirs = *member.summary;
  member.error = CheckCluster(theirs.cluster_name, own.cluster_name);
  member.error.Update(CheckClusterId(theirs.cluster_id, own.cluster_id));
  if (member.forked_run == theirs.run) member.error.Update(ForkError());
  if (!member.error.ok() || IsSameRun(theirs, own)) {
    member.state = member.error.ok() ? PeerState::kSelf : PeerState::kForeign;
    return;
  }
  if (theirs.node_id != member.admitted && !MayBeSameMachine(theirs.machine, member.machine)) {
    member.error = OtherMachineError(member.endpoint, theirs);
  }
  if (theirs.node_id == own.node_id) {
    member.error = SharedIdError(member.endpoint, theirs, "this node", own);
  }
  const bool is_twin = HasTwin(all_, member, theirs.node_id);
  for (const Member* const other : others_) {
    if (other == &member || member.role == MemberRole::kOutsider) continue;
    const bool is_there = other->is_reachable() && other->node_id() == theirs.node_id;
    if (!is_there && !(is_twin && other->admitted == theirs.node_id)) continue;
    // The node that is admitted has the better right.
    if (member.admitted == theirs.node_id) continue;
    member.error =
        SharedIdError(member.endpoint, theirs, other->endpoint, other->summary.value_or(theirs));
  }
  member.state = member.error.ok() ? PeerState::kReachable : PeerState::kConflict;
}

void PeerTable::OnSilent(absl::string_view endpoint, const absl::Status& error) {
  SLIP_CHECK(!error.ok());
  Member& member = Change(endpoint);
  member.state = PeerState::kUnreachable;
  member.error = error;
  member.round_trip = absl::ZeroDuration();
}

void PeerTable::SetForked(const Member& member, bool is_forked) {
  Change(member.endpoint).forked_run =
      is_forked ? absl::make_optional(member.summary->run) : absl::nullopt;
}

void PeerTable::OnHeard(const Member& member, const NodeSummary& theirs) {
  SLIP_CHECK(member.node_id() == theirs.node_id);
  Change(member.endpoint).summary = theirs;
}

Member& PeerTable::Change(absl::string_view endpoint) {
  const Member* const member = At(endpoint);
  SLIP_CHECK(member != nullptr);
  return all_[member - all_.data()];
}

void PeerTable::ListOthers() {
  others_.clear();
  for (const Member& member : all_) {
    if (!member.is_self && member.role != MemberRole::kOutsider) others_.push_back(&member);
  }
  by_node_id_.clear();
  for (const Member* const member : others_) by_node_id_.emplace_back(member->node_id(), member);
  // Those of one node id stay in the order of `all_`, which is that of their addresses.
  std::sort(by_node_id_.begin(), by_node_id_.end());
}

}  // namespace slipstream::gossip
