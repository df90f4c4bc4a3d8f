#include "node/replica/contact_keeper.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/members/phase.h"
#include "node/files/members_file.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

// How long a removed node keeps calling its peers, for the clients that still wait there.
constexpr absl::Duration kLeavingTime = absl::Seconds(5);
// How long a peer may fail to call back before it gets a back channel.
constexpr absl::Duration kCallBackTime = absl::Milliseconds(1500);

}  // namespace

bool ContactKeeper::Review(absl::Time now) {
  using Formers = gossip::AddressBook::Formers;
  state_.book.Review();
  if (const std::vector<gossip::Alias>& aliases = state_.book.aliases();
      aliases != state_.store.members().saved()->aliases) {
    const storage::ExcusedWait for_members;
    // If it fails, status says so, and the next review tries again.
    state_.store.members().Change([&](MembersFile& file) { file.aliases = aliases; }).IgnoreError();
  }
  const bool needs_formers = !state_.own.is_ready && !state_.own.is_recovering;
  std::vector<gossip::Contact> contacts =
      state_.book.Contacts(needs_formers ? Formers::kCalled : Formers::kLeftOut);
  leaves_at_ =
      HasLeft(state_.phase) ? std::min(leaves_at_, now + kLeavingTime) : absl::InfiniteFuture();
  if (now >= leaves_at_) {
    contacts.clear();
    for (const std::string& endpoint : state_.book.join()) {
      if (state_.own.is_applying) contacts.push_back({endpoint, gossip::MemberRole::kOutsider});
    }
  }
  if (state_.phase == gossip::Phase::kReopening) contacts.clear();
  const auto is_probe = [this](const gossip::Contact& each) { return each.endpoint == probe_; };
  if (!probe_.empty() && std::none_of(contacts.begin(), contacts.end(), is_probe)) {
    contacts.push_back({.endpoint = probe_, .role = gossip::MemberRole::kOutsider});
  }
  std::erase_if(unreached_since_,
                [this](const auto& each) { return state_.members().At(each.first) == nullptr; });
  for (gossip::Contact& contact : contacts)
    contact.needs_back_channel = NeedsBackChannel(contact, now);
  if (contacts == contacts_) return false;
  contacts_ = std::move(contacts);
  has_new_contacts_ = true;
  state_.gossiper.SetContacts(contacts_);
  on_changed_();
  return true;
}

// Once it is open, the peer reaches this node by it. So it stays until the peer is gone.
bool ContactKeeper::NeedsBackChannel(const gossip::Contact& contact, absl::Time now) {
  const gossip::Member* const member = state_.members().At(contact.endpoint);
  const gossip::PeerMarks::Peer* const peer =
      member == nullptr ? nullptr : state_.peer_marks.Find(*member);
  if (peer == nullptr || contact.seat == 0) {
    unreached_since_.erase(contact.endpoint);
    return false;
  }
  const auto since = unreached_since_.find(contact.endpoint);
  // Among many members, what the peer has told may be older.
  const absl::Duration patience = kCallBackTime + state_.gossiper.cycle() - state_.interval();
  if (since != unreached_since_.end() && now >= since->second + patience) return true;
  if (state_.peer_marks.IsReachedBy(peer->heartbeat) ||
      state_.epoch.SeatOf(state_.store.engine().node_id()) == nullptr) {
    unreached_since_.erase(contact.endpoint);
  } else {
    unreached_since_.try_emplace(contact.endpoint, now);
  }
  return false;
}

void ContactKeeper::Wish(absl::Time now) {
  gossip::EpochProgress& own = state_.own;
  const std::vector<std::string> unknown = state_.book.Unknown();
  own.wants_added.clear();
  for (const std::string& endpoint : unknown) {
    const auto found = state_.outsiders.find(endpoint);
    if (found != state_.outsiders.end()) own.wants_added.insert(found->second.summary.node_id);
  }
  // The list may be older than the removal of a member, so that is not asked back.
  for (const gossip::Alias& alias : state_.book.aliases()) {
    const auto found = state_.outsiders.find(alias.endpoint);
    if (alias.seat != gossip::kInherited || found == state_.outsiders.end()) continue;
    const gossip::EpochProgress& theirs = found->second.progress;
    if (!theirs.was_member || theirs.cluster_id != own.cluster_id)
      own.wants_added.insert(found->second.summary.node_id);
  }
  // An endpoint that is new may turn out to be the member whose old one has left the list.
  own.wants_removed = unknown.empty() ? state_.book.Unlisted() : std::set<gossip::SeatId>();

  std::erase_if(seen_at_,
                [this](const auto& each) { return state_.epoch.Find(each.first) == nullptr; });
  for (const gossip::Member* const member : state_.members().others()) {
    absl::Time& seen_at = seen_at_.try_emplace(member->seat, now).first->second;
    if (member->is_reachable()) seen_at = now;
    if (member->role == gossip::MemberRole::kNonVoter &&
        Absence(member->seat, now) >= state_.options.non_voter_absence_max &&
        !state_.peer_marks.IsSeen(member->admitted)) {
      own.wants_removed.insert(member->seat);
    }
  }
}

absl::Duration ContactKeeper::Absence(gossip::SeatId seat, absl::Time now) const {
  const auto seen_at = seen_at_.find(seat);
  return seen_at == seen_at_.end() ? absl::ZeroDuration() : now - seen_at->second;
}

bool ContactKeeper::HasBackChannel(const std::string& endpoint) const {
  return std::any_of(contacts_.begin(), contacts_.end(), [&endpoint](const gossip::Contact& each) {
    return each.needs_back_channel && each.endpoint == endpoint;
  });
}

absl::optional<std::vector<gossip::Contact>> ContactKeeper::TakeChanged() {
  if (!std::exchange(has_new_contacts_, false)) return absl::nullopt;
  return contacts_;
}

}  // namespace slipstream::node
