#include "gossip/members/address_book.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "gossip/contact.h"
#include "gossip/members/epoch.h"
#include "gossip/node_check.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {
namespace {

bool HasAddress(const std::string& endpoint) {
  return !endpoint.empty() && endpoint[0] != kNoAddress;
}

// Whether some node has answered the last call to `member`, which may be null.
bool HasAnswered(const Member* member) {
  return member != nullptr && member->state != PeerState::kUnknown &&
         member->state != PeerState::kUnreachable;
}

// Whether the address of `seat` has gone to another member. Without a majority, the epoch cannot
// say so.
bool HasLostAddress(const Seat& seat, const Epoch& epoch, const PeerTable& members) {
  if (!HasAddress(seat.endpoint)) return true;
  const Member* const there = members.At(seat.endpoint);
  return HasAnswered(there) && there->node_id() != seat.node_id &&
         epoch.SeatOf(there->node_id()) != nullptr;
}

// Whether the node at `member` has the names of `seat`, which has no address to tell its machine
// by. If that machine has taken over another seat, the machine of the other seat stands in for it.
bool IsNamesake(const Member& member, const Seat& seat, const Epoch& epoch,
                const PeerTable& members) {
  if (!HasLostAddress(seat, epoch, members) ||
      !MayBeSameMachine(member.summary->machine, seat.machine))
    return false;
  if (member.summary->name == seat.name) return true;
  const Seat* const taken = epoch.Named(member.summary->name);
  const auto has_taken = [&](const Member& other) {
    return HasAnswered(&other) && other.summary->name == seat.name &&
           (other.node_id() == taken->node_id || other.endpoint == taken->endpoint);
  };
  return taken != nullptr && std::any_of(members.all().begin(), members.all().end(), has_taken);
}

}  // namespace

void AddressBook::Review() {
  if (epoch_.number == 0) return;
  std::erase_if(aliases_, [this](const Alias& alias) {
    if (epoch_.Find(alias.seat) != nullptr) return false;
    // A member that was removed and has been added again gets a new seat.
    if (epoch_.Named(alias.endpoint) != nullptr) return true;
    const bool is_former =
        std::any_of(epoch_.earlier.begin(), epoch_.earlier.end(),
                    [&alias](const Seat& seat) { return seat.id == alias.seat; });
    return !is_former && !IsListed(alias.endpoint);
  });
  for (Alias& alias : aliases_) alias.was_listed = alias.was_listed || IsListed(alias.endpoint);

  const auto has_gone = [this](const auto& each) { return epoch_.Find(each.first) == nullptr; };
  std::erase_if(calls_, has_gone);
  std::erase_if(agreed_, has_gone);
  for (const Seat& seat : epoch_.seats) {
    if (seat.node_id != own_) FollowMove(seat);
  }
  for (const Seat& seat : epoch_.seats) {
    if (seat.node_id != own_ && (!HasAddress(EndpointOf(seat)) || IsDisplaced(seat)))
      LookForHeir(seat);
  }
  for (const std::string& endpoint : listed_) {
    const bool is_known = std::any_of(aliases_.begin(), aliases_.end(), [&](const Alias& alias) {
      return alias.endpoint == endpoint && alias.seat != kInherited;
    });
    const Seat* const seat = is_known ? nullptr : SeatAt(endpoint);
    if (seat != nullptr) SetAlias(*seat, endpoint);
    // Nobody has been removed before the second epoch.
    if (seat == nullptr && !is_known && is_new_ && epoch_.number > 1)
      aliases_.push_back({.endpoint = endpoint, .seat = kInherited, .was_listed = true});
  }
  is_new_ = false;
}

void AddressBook::FollowMove(const Seat& seat) {
  const Member* const called = members_.At(EndpointOf(seat));
  const bool is_found = HasAnswered(called) && called->node_id() == seat.node_id;
  if (is_found && called->endpoint == seat.endpoint) agreed_[seat.id] = seat.endpoint;
  const auto call = calls_.find(seat.id);
  const bool is_unreached = call != calls_.end() && call->second.is_unreached;
  // A clone has answered first, while the node itself was down.
  const Member* const home = members_.At(seat.endpoint);
  if (is_found && IsListed(seat.endpoint) && HasAnswered(home) && home->node_id() == seat.node_id &&
      home->state != PeerState::kForeign && !IsSameRun(*home->summary, *called->summary)) {
    return SetAlias(seat, seat.endpoint);
  }
  if (is_found && !is_unreached) return;
  for (const Member& other : members_.all()) {
    if (other.node_id() != seat.node_id || &other == called || !HasAnswered(&other) ||
        other.state == PeerState::kForeign || !HasAddress(other.endpoint))
      continue;
    // A node that is found, and says that it is not reached, answers by its back channel. As long
    // as the old address may answer, any other may be that of a clone.
    const bool is_better = is_found
                               ? other.endpoint == call->second.endpoint &&
                                     (!IsListed(called->endpoint) || IsListed(other.endpoint)) &&
                                     IsSameRun(*other.summary, *called->summary)
                               : Misses(EndpointOf(seat), seat) ||
                                     (epoch_.SeatOf(own_) == nullptr && IsNamed(other.endpoint) &&
                                      !IsNamed(EndpointOf(seat)));
    if (is_better) return SetAlias(seat, other.endpoint);
  }
  // The node, or a clone of it, was seen at another seat's address and is gone from there. Members
  // that never saw it take whoever answers there now for that seat's heir, and all must agree.
  if (is_found || !HasAnswered(called) || IsNamesake(*called, seat, epoch_, members_)) return;
  const Seat* const owner = epoch_.Named(called->endpoint);
  if (owner != nullptr && owner->id != seat.id)
    std::erase_if(aliases_, [&seat](const Alias& alias) { return alias.seat == seat.id; });
}

void AddressBook::LookForHeir(const Seat& seat) {
  if (HasAnswered(members_.At(kNoAddress + seat.name))) return;
  for (const Member& other : members_.all()) {
    const bool is_unseated = other.role == MemberRole::kOutsider && HasAnswered(&other) &&
                             other.state != PeerState::kForeign &&
                             epoch_.SeatOf(other.node_id()) == nullptr;
    if (is_unseated && IsNamesake(other, seat, epoch_, members_))
      return SetAlias(seat, other.endpoint);
  }
}

void AddressBook::SetAlias(const Seat& seat, const std::string& endpoint) {
  std::erase_if(aliases_, [&](const Alias& alias) {
    return alias.seat == seat.id || alias.endpoint == endpoint;
  });
  aliases_.push_back({.endpoint = endpoint, .seat = seat.id, .was_listed = IsListed(endpoint)});
}

bool AddressBook::Misses(const std::string& endpoint, const Seat& seat) const {
  if (!HasAddress(endpoint)) return true;
  const Member* const member = members_.At(endpoint);
  if (HasAnswered(member)) return member->node_id() != seat.node_id;
  return member != nullptr && member->state == PeerState::kUnreachable;
}

bool AddressBook::IsDisplaced(const Seat& seat) const {
  const std::string& endpoint = EndpointOf(seat);
  if (const Member* const member = members_.At(endpoint); member != nullptr && member->is_self) {
    return epoch_.SeatOf(own_) != nullptr ||
           !MayBeSameMachine(member->summary->machine, seat.machine);
  }
  return std::any_of(aliases_.begin(), aliases_.end(), [&](const Alias& alias) {
    if (alias.seat == seat.id || alias.endpoint != endpoint) return false;
    const Seat* const other = epoch_.Find(alias.seat);
    return other != nullptr && other->node_id != own_;
  });
}

bool AddressBook::MayHaveMoved(const Seat& seat) const {
  const std::string& called = EndpointOf(seat);
  const auto call = calls_.find(seat.id);
  const auto agreed = agreed_.find(seat.id);
  // Two voters may each reach a host at one of its addresses only. The first then gives way.
  return called != seat.endpoint && call != calls_.end() && call->second.endpoint == called &&
         (agreed == agreed_.end() || agreed->second != called);
}

bool AddressBook::HasMoved(const Seat& seat) const {
  return MayHaveMoved(seat) && Misses(seat.endpoint, seat);
}

std::vector<std::string> AddressBook::Leads(const Seat& seat) const {
  const std::string& endpoint = EndpointOf(seat);
  const Member* const called = members_.At(endpoint);
  std::vector<std::string> leads;
  if (MayHaveMoved(seat)) leads.push_back(seat.endpoint);
  // An endpoint of --peers that is only silent is where the operator wants the member called.
  if (IsListed(endpoint) && !(HasAnswered(called) && called->node_id() != seat.node_id))
    return leads;
  if (Misses(endpoint, seat)) leads.insert(leads.end(), {endpoint, seat.endpoint});
  const auto call = calls_.find(seat.id);
  if (call != calls_.end() && call->second.is_unreached) leads.push_back(call->second.endpoint);
  // This node has that member's address, so the two may have swapped theirs.
  const Seat* const own = epoch_.SeatOf(own_);
  if (own != nullptr && called != nullptr && called->is_self) leads.push_back(own->endpoint);
  return leads;
}

const Seat* AddressBook::SeatAt(const std::string& endpoint) const {
  for (const Seat& seat : epoch_.seats) {
    if (EndpointOf(seat) == endpoint) return &seat;
  }
  const Member* const member = members_.At(endpoint);
  if (member == nullptr || (!member->is_reachable() && member->state != PeerState::kSelf))
    return nullptr;
  const Seat* const seat = epoch_.SeatOf(member->node_id());
  if (seat == nullptr) return nullptr;
  const Member* const called = members_.At(EndpointOf(*seat));
  if (called == nullptr || (!called->is_reachable() && !called->is_self)) return seat;
  // It is named twice, or this is a copy of it.
  return IsListed(called->endpoint) || !IsSameRun(*called->summary, *member->summary) ? nullptr
                                                                                      : seat;
}

void AddressBook::OnCalled(NodeId node_id, const Call& call) {
  const Seat* const seat = epoch_.SeatOf(node_id);
  const std::string& endpoint = call.endpoint;
  if (seat == nullptr || endpoint.empty()) return;
  calls_[seat->id] = call;
  if (!IsWildcard(EndpointOf(*seat))) return;
  const bool is_free = std::none_of(aliases_.begin(), aliases_.end(), [&](const Alias& alias) {
    return alias.endpoint == endpoint || alias.seat == seat->id;
  });
  if (is_free && epoch_.Named(endpoint) == nullptr)
    aliases_.push_back({.endpoint = endpoint, .seat = seat->id});
}

std::vector<Contact> AddressBook::Contacts(Formers formers) const {
  std::vector<Contact> contacts;
  const auto is_called = [&contacts](const std::string& endpoint) {
    return std::any_of(contacts.begin(), contacts.end(),
                       [&](const Contact& contact) { return contact.endpoint == endpoint; });
  };
  const auto add = [&](Contact contact) {
    if (!is_called(contact.endpoint)) contacts.push_back(std::move(contact));
  };
  for (const Seat& seat : epoch_.seats) {
    if (seat.node_id == own_) continue;
    const std::string& endpoint = EndpointOf(seat);
    add({is_called(endpoint) || IsDisplaced(seat) ? kNoAddress + seat.name : endpoint, seat.role,
         seat.id, seat.node_id, seat.machine});
  }
  for (const Seat& seat : epoch_.earlier) {
    const bool has_left = epoch_.Find(seat.id) == nullptr && epoch_.SeatOf(seat.node_id) == nullptr;
    if (formers == Formers::kLeftOut || !has_left || seat.node_id == own_) continue;
    add({EndpointOf(seat), MemberRole::kFormer, seat.id, seat.node_id});
  }
  for (const std::string& endpoint : listed_) {
    const auto alias = std::find_if(aliases_.begin(), aliases_.end(),
                                    [&](const Alias& each) { return each.endpoint == endpoint; });
    if (alias != aliases_.end() && alias->seat != kInherited && epoch_.Find(alias->seat) == nullptr)
      continue;
    add({endpoint, epoch_.number == 0 ? MemberRole::kVoter : MemberRole::kOutsider});
  }
  for (const std::string& endpoint : join_) add({endpoint, MemberRole::kOutsider});
  for (const Seat& seat : epoch_.seats) {
    if (seat.node_id == own_) continue;
    for (const std::string& lead : Leads(seat)) {
      if (HasAddress(lead) && !IsWildcard(lead)) add({lead, MemberRole::kOutsider});
    }
  }
  return contacts;
}

const std::string& AddressBook::EndpointOf(const Seat& seat) const {
  const Alias* const alias = AliasOf(seat.id);
  return alias != nullptr ? alias->endpoint : seat.endpoint;
}

std::vector<std::string> AddressBook::Unknown() const {
  std::vector<std::string> unknown;
  for (const std::string& endpoint : listed_) {
    const Member* const member = members_.At(endpoint);
    if (member == nullptr || member->role != MemberRole::kOutsider || member->is_self) continue;
    const bool has_alias = std::any_of(aliases_.begin(), aliases_.end(), [&](const Alias& alias) {
      return alias.endpoint == endpoint;
    });
    if (!has_alias && epoch_.SeatOf(member->node_id()) == nullptr) unknown.push_back(endpoint);
  }
  return unknown;
}

std::set<SeatId> AddressBook::Unlisted() const {
  std::set<SeatId> unlisted;
  if (listed_.empty()) return unlisted;
  for (const Alias& alias : aliases_) {
    const Seat* const seat = epoch_.Find(alias.seat);
    if (seat == nullptr || seat->node_id == own_) continue;
    if (alias.was_listed && !IsListed(alias.endpoint)) unlisted.insert(seat->id);
  }
  return unlisted;
}

bool AddressBook::ListsAllVoters() const {
  return epoch_.number != 0 &&
         std::all_of(epoch_.seats.begin(), epoch_.seats.end(), [this](const Seat& seat) {
           const Member* const member = members_.At(EndpointOf(seat));
           return member != nullptr && !member->is_self &&
                  (seat.role != MemberRole::kVoter || IsListed(member->endpoint));
         });
}

bool AddressBook::ListsSelf() const {
  return std::any_of(members_.all().begin(), members_.all().end(), [this](const Member& member) {
    return member.is_self && IsListed(member.endpoint);
  });
}

bool AddressBook::NamesOthers() const {
  const auto is_other = [this](const std::string& endpoint) {
    const Member* const member = members_.At(endpoint);
    return member == nullptr || !member->is_self;
  };
  return std::any_of(listed_.begin(), listed_.end(), is_other) ||
         std::any_of(join_.begin(), join_.end(), is_other);
}

bool AddressBook::IsListed(const std::string& endpoint) const {
  return std::find(listed_.begin(), listed_.end(), endpoint) != listed_.end();
}

const Alias* AddressBook::AliasOf(SeatId seat) const {
  const auto alias = std::find_if(aliases_.begin(), aliases_.end(),
                                  [seat](const Alias& each) { return each.seat == seat; });
  return alias == aliases_.end() ? nullptr : &*alias;
}

bool IsWildcard(absl::string_view endpoint) {
  return absl::StartsWith(endpoint, "0.0.0.0:") || absl::StartsWith(endpoint, "[::]:");
}

}  // namespace slipstream::gossip
