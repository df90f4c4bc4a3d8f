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

  std::vector<std::string> named = listed_;
  if (!join_.empty()) named.push_back(join_);
  for (const std::string& endpoint : named) {
    const bool is_known = std::any_of(aliases_.begin(), aliases_.end(), [&](const Alias& alias) {
      return alias.endpoint == endpoint;
    });
    const Seat* const seat = is_known ? nullptr : SeatAt(endpoint);
    if (seat == nullptr) continue;
    std::erase_if(aliases_, [seat](const Alias& alias) { return alias.seat == seat->id; });
    aliases_.push_back({.endpoint = endpoint, .seat = seat->id, .was_listed = IsListed(endpoint)});
  }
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

void AddressBook::OnCalled(NodeId node_id, const std::string& endpoint) {
  const Seat* const seat = epoch_.SeatOf(node_id);
  if (seat == nullptr || endpoint.empty() || !IsWildcard(EndpointOf(*seat))) return;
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
    add({is_called(endpoint) ? kNoAddress + seat.name : endpoint, seat.role, seat.id,
         seat.node_id});
  }
  for (const Seat& seat : epoch_.earlier) {
    const bool has_left = epoch_.Find(seat.id) == nullptr && epoch_.SeatOf(seat.node_id) == nullptr;
    if (formers == Formers::kLeftOut || !has_left || seat.node_id == own_) continue;
    add({EndpointOf(seat), MemberRole::kFormer, seat.id, seat.node_id});
  }
  for (const std::string& endpoint : listed_) {
    const auto alias = std::find_if(aliases_.begin(), aliases_.end(),
                                    [&](const Alias& each) { return each.endpoint == endpoint; });
    if (alias != aliases_.end() && epoch_.Find(alias->seat) == nullptr) continue;
    add({endpoint, epoch_.number == 0 ? MemberRole::kVoter : MemberRole::kOutsider});
  }
  if (!join_.empty() && epoch_.SeatOf(own_) == nullptr) add({join_, MemberRole::kOutsider});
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
