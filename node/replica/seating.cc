#include "node/replica/seating.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/level.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/token.h"
#include "gossip/members/address_book.h"
#include "gossip/members/epoch.h"
#include "gossip/members/transfer.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/replica/protocol_state.h"
#include "node/store/floor_keeper.h"
#include "node/store/members_file.h"
#include "node/store/replica_store.h"
#include "storage/engine.h"

namespace slipstream::node {
namespace {

// So long after a new epoch, calls wait for the members to get ready in it.
constexpr absl::Duration kChangeTimeMax = absl::Seconds(10);
// So long a removed node goes on calling, for the clients that still wait there.
constexpr absl::Duration kLeavingTime = absl::Seconds(5);
// So long a peer may fail to call back before it gets a back channel.
constexpr absl::Duration kCallBackTime = absl::Milliseconds(1500);
// How often the node looks whether the background has raised a floor that it waits for.
constexpr absl::Duration kFloorPause = absl::Milliseconds(20);
constexpr int kClosingsPerGrace = 4;

}  // namespace

Seating::Seating(ProtocolState* state, absl::AnyInvocable<void()> on_contacts_changed)
    : state_(*state),
      on_contacts_changed_(std::move(on_contacts_changed)),
      node_id_(state->store.engine().node_id()),
      stability_(node_id_, &state->epoch, &state->peer_marks) {
  const MembersFile file = state_.store.members().file();
  ready_in_ = file.ready_in;
  state_.own.window_end = file.window_end;
  is_removed_ = file.is_removed;
  has_lost_epoch_ = file.has_lost_epoch;
  saved_aliases_ = file.aliases;
  state_.is_merging = file.is_merging;
  transfer_.emplace(&state_.epoch, &state_.peer_marks, absl::InfinitePast());
}

void Seating::SetPeers(std::vector<std::string> endpoints, absl::Time now) {
  state_.book.set_listed(std::move(endpoints));
  Describe();
  ReviewContacts(now);
  Describe();
}

bool Seating::Enter(const gossip::Epoch& epoch, absl::Time now) {
  if (!gossip::Supersedes(epoch, state_.epoch, node_id_, state_.store.members().file().past()))
    return false;
  ReplicaStore& store = state_.store;
  const bool is_from_outside =
      state_.epoch.number == 0 ||
      (state_.epoch.cluster_id != epoch.cluster_id && state_.epoch.cluster_id != epoch.forced_from);
  absl::optional<MembersFile> entered;
  const auto save = [&] {
    bool is_founder = false;
    const absl::Status saved = store.members().Change([&](MembersFile& file) {
      is_founder = file.epoch.number == 0 && file.promise.accepted.cluster_id == epoch.cluster_id;
      if (is_from_outside) NoteNewCluster(is_founder, file);
      NoteEpoch(epoch, file);
      entered = file;
    });
    if (!saved.ok()) entered.reset();
    if (!saved.ok() || !is_from_outside) return false;
    store.ledger().set_stable(entered->stable);
    // What it has vouched for elsewhere says nothing here; and it may have lost its promises.
    if (!is_founder && store.ledger().votes()) store.ledger().set_doubt(gossip::Doubt::kNoMarks);
    state_.book.Clear();
    return true;
  };
  is_from_outside ? store.floors().StartOver(save) : static_cast<void>(save());
  if (!entered.has_value()) return false;

  // While it had no seat, stable marks have risen without it.
  const gossip::Seat* const seat = epoch.SeatOf(node_id_);
  if (seat != nullptr && state_.epoch.number != 0 && seat->id != OwnSeat()) {
    if (store.ledger().votes()) store.ledger().set_doubt(gossip::Doubt::kReadmitted);
    unsafe_through_.reset();
  }
  state_.epoch = epoch;
  store.EnterEpoch(epoch);
  ready_in_ = entered->ready_in;
  // The node grants no window of an earlier epoch from now on.
  state_.own.window_end = entered->window_end;
  if (!is_removed_) leaves_at_ = now + kLeavingTime;
  is_removed_ = entered->is_removed;
  state_.is_merging = entered->is_merging;
  // Among many members, the news that a removed one has entered the epoch may wait for its turn.
  const absl::Duration news_time = (state_.gossiper.cycle() - state_.interval()) / 5;
  transfer_.emplace(&state_.epoch, &state_.peer_marks, now + news_time);
  stability_.OnNewEpoch();
  store.floors().Permit({});
  state_.plan.ForgetFailures();
  entered_at_ = now;
  state_.has_changed = true;
  Describe();
  ReviewContacts(now);
  return true;
}

void Seating::NoteNewCluster(bool is_founder, MembersFile& file) const {
  storage::Engine& engine = state_.store.engine();
  const bool is_foreign = !is_founder && file.is_pristine;
  file.is_merging = is_foreign && engine.appended_lsn() != 0;
  // Any other directory may be an old disk of that cluster, which was right up to its own floor.
  file.stable = is_foreign || state_.store.floors().is_stale() ? 0 : engine.floor().hlc;
  file.has_lost_epoch = false;
  file.epoch = {};
  file.aliases.clear();
}

void Seating::NoteEpoch(const gossip::Epoch& epoch, MembersFile& file) const {
  const gossip::Seat* const before = file.epoch.SeatOf(node_id_);
  if (epoch.SeatOf(node_id_) != nullptr) {
    file.is_removed = false;
    if (epoch.seats.size() > 1) file.is_pristine = false;
  } else if (before != nullptr) {
    // A non-voter that was removed while it was away joins again.
    file.is_removed =
        !state_.options.is_non_voter ||
        std::any_of(epoch.earlier.begin(), epoch.earlier.end(),
                    [this](const gossip::Seat& seat) { return seat.node_id == node_id_; });
  }
  if (epoch.cluster_id != file.epoch.cluster_id) file.ready_in = 0;
  file.epoch = epoch;
  file.promise = {};
}

void Seating::Review(absl::Time now) {
  if (!entered_at_.has_value()) entered_at_ = now;
  // A node that is alone has no exchange that would bring a review about.
  next_review_ = now + state_.options.expired_grace / (2 * kClosingsPerGrace);
  HearFloors();
  Describe();
  ReviewContacts(now);
  if (state_.epoch.number == 0) return;
  if (state_.store.floors().is_behind()) next_review_ = now + kFloorPause;
  ReviewMerging();
  ReviewTransfer(now);
  ReviewStability(now);
  Wish(now);
}

void Seating::HearFloors() {
  for (const auto& [node_id, peer] : state_.peer_marks.present()) {
    const absl::optional<gossip::EpochProgress>& theirs = peer.heartbeat.progress;
    if (!theirs.has_value() || theirs->epoch == 0 || theirs->cluster_id != state_.epoch.cluster_id)
      continue;
    // A directory that the epoch does not name may have its floor from anywhere.
    if (theirs->is_recovering && state_.epoch.SeatOf(node_id) == nullptr) continue;
    state_.store.floors().Hear(theirs->floor);
  }
}

// In a cluster that has never collected, old records spread as they are. Once the node has a seat,
// the floor waits for it.
void Seating::ReviewMerging() {
  if (!state_.is_merging || OwnSeat() == 0 || state_.store.floors().heard_hlc() != 0) return;
  size_t count = 1;
  for (const gossip::Member* const member : state_.members().others()) {
    const gossip::PeerMarks::Peer* const peer = state_.peer_marks.Find(*member);
    if (peer == nullptr || !state_.peer_marks.IsInEpoch(*peer) || !IsSeated(member->role)) continue;
    if (peer->heartbeat.progress->is_ready) return state_.EndMerging();
    // A new directory at a seat's address counts too: its admission may take this node's vote.
    if (peer->heartbeat.progress->floor.hlc == 0) ++count;
  }
  if (count == state_.epoch.seats.size()) state_.EndMerging();
}

void Seating::ReviewTransfer(absl::Time now) {
  const gossip::EpochProgress& own = state_.own;
  if (own.is_ready || own.is_recovering || own.is_stale || state_.is_merging) return;
  if (!transfer_->IsDone(OwnSeat(), own.was_ready, now)) {
    for (const gossip::NodeId source : transfer_->Sources(OwnSeat(), own.was_ready)) {
      state_.plan.Require(source);
    }
    if (now < transfer_->farewell_end())
      next_review_ = std::min(next_review_, transfer_->farewell_end());
    return;
  }
  // Under a weak sync policy a crash costs the readiness anyway.
  const uint64_t number = state_.epoch.number;
  const bool is_durable = state_.store.ExposedLsn() == 0 ||
                          state_.store.engine().Flush(storage::Engine::FlushMode::kSync).ok();
  const base::Hlc window_end = std::max(own.window_end, transfer_->window_end());
  const auto note_ready = [=](MembersFile& file) {
    file.ready_in = number;
    file.window_end = std::max(file.window_end, window_end);
  };
  if (!is_durable || !state_.store.members().Change(note_ready).ok()) {
    next_review_ = std::min(next_review_, now + state_.interval());
    return;
  }
  ready_in_ = number;
  state_.own.window_end = window_end;
  state_.store.ledger().set_doubt(gossip::Doubt::kNone);
  Describe();
  ReviewContacts(now);
}

void Seating::ReviewStability(absl::Time now) {
  stability_.NoteOffers();
  if (!state_.own.is_ready) return;
  gossip::Ledger& ledger = state_.store.ledger();
  const base::Hlc last_hlc = state_.store.engine().last_hlc();
  ledger.set_stable(std::max(ledger.stable(), stability_.StableMark(last_hlc)));
  state_.store.floors().Permit(stability_.Agreed(state_.own.offer));
  if (ledger.stable() >= last_hlc) return;
  const absl::Duration period = state_.options.expired_grace / kClosingsPerGrace;
  for (const gossip::NodeId source : stability_.Sources(last_hlc, period, now)) {
    state_.plan.Require(source);
  }
}

void Seating::OnCaughtUp(const gossip::Member& member, base::ActorId actor,
                         const gossip::EpochProgress& before, base::Hlc closed, absl::Time now) {
  if (before.epoch != state_.epoch.number || before.cluster_id != state_.epoch.cluster_id) return;
  transfer_->OnCaughtUp(member.seat, actor, before);
  stability_.OnCaughtUp(member.node_id(), closed, now);
}

void Seating::ReviewContacts(absl::Time now) {
  using Formers = gossip::AddressBook::Formers;
  state_.book.Review();
  if (const std::vector<gossip::Alias>& aliases = state_.book.aliases();
      aliases != saved_aliases_) {
    // If it fails, status says so, and the next review tries again.
    if (state_.store.members().Change([&](MembersFile& file) { file.aliases = aliases; }).ok()) {
      saved_aliases_ = aliases;
    }
  }
  const bool needs_formers = !state_.own.is_ready && !state_.own.is_recovering;
  std::vector<gossip::Contact> contacts =
      state_.book.Contacts(needs_formers ? Formers::kCalled : Formers::kLeftOut);
  if (is_removed_ && now >= leaves_at_) contacts.clear();
  const auto is_probe = [this](const gossip::Contact& each) { return each.endpoint == probe_; };
  if (!probe_.empty() && std::none_of(contacts.begin(), contacts.end(), is_probe)) {
    contacts.push_back({.endpoint = probe_, .role = gossip::MemberRole::kOutsider});
  }
  std::erase_if(unreached_since_,
                [this](const auto& each) { return state_.members().At(each.first) == nullptr; });
  for (gossip::Contact& contact : contacts)
    contact.needs_back_channel = NeedsBackChannel(contact, now);
  if (contacts == contacts_) return;
  contacts_ = std::move(contacts);
  has_new_contacts_ = true;
  state_.gossiper.SetContacts(contacts_);
  on_contacts_changed_();
}

// Once it is open, the peer reaches this node by it. So it stays until the peer is gone.
bool Seating::NeedsBackChannel(const gossip::Contact& contact, absl::Time now) {
  const gossip::Member* const member = state_.members().At(contact.endpoint);
  const gossip::PeerMarks::Peer* const peer =
      member == nullptr ? nullptr : state_.peer_marks.Find(*member);
  if (peer == nullptr || contact.seat == 0 || !peer->heartbeat.progress.has_value()) {
    unreached_since_.erase(contact.endpoint);
    return false;
  }
  const auto since = unreached_since_.find(contact.endpoint);
  // Among many members, what the peer has told may be older.
  const absl::Duration patience = kCallBackTime + state_.gossiper.cycle() - state_.interval();
  if (since != unreached_since_.end() && now >= since->second + patience) return true;
  if (state_.peer_marks.IsReachedBy(peer->heartbeat) || state_.epoch.SeatOf(node_id_) == nullptr) {
    unreached_since_.erase(contact.endpoint);
  } else {
    unreached_since_.try_emplace(contact.endpoint, now);
  }
  return false;
}

void Seating::Describe() {
  const gossip::Epoch& epoch = state_.epoch;
  FloorKeeper& floors = state_.store.floors();
  const gossip::Seat* const seat = epoch.SeatOf(node_id_);
  const bool is_sound = state_.store.ledger().votes();
  const bool is_admitted =
      seat != nullptr && (is_sound || seat->actor == state_.store.engine().actor());
  gossip::EpochProgress& own = state_.own;
  own.cluster_id = epoch.cluster_id;
  own.epoch = epoch.number;
  own.is_stale = floors.is_stale();
  own.is_ready = is_admitted && is_sound && ready_in_ == epoch.number && !own.is_stale;
  own.was_ready = epoch.number != 0 && is_sound && ready_in_ + 1 >= epoch.number;
  own.is_recovering = epoch.number != 0 && !is_admitted;
  own.is_alone = epoch.number != 0 && state_.store.members().is_pristine();
  own.wants_no_vote = state_.options.is_non_voter;
  own.floor = floors.floor();
  own.offer = floors.offer();
  if (own.is_recovering && !is_removed_) unsafe_through_.reset();
  if (is_admitted && !unsafe_through_.has_value())
    unsafe_through_ = is_sound || epoch.number == 1 ? 0 : FindUnsafeBound();
  state_.peer_marks.set_quorum_rule(
      {.cluster_id = epoch.cluster_id,
       .epoch = epoch.number,
       .member_count = epoch.seats.size(),
       .voter_count = epoch.Voters().size(),
       .is_voter = seat != nullptr && seat->role == gossip::MemberRole::kVoter,
       .is_ready = own.is_ready,
       .unsafe_through = unsafe_through_.value_or(0),
       .refusal = Refusal()});
}

// No stable mark is above what a member that is ready has seen, and none rises in this epoch
// without this node.
absl::optional<base::Hlc> Seating::FindUnsafeBound() const {
  for (const auto& [node_id, peer] : state_.peer_marks.present()) {
    const gossip::EpochProgress theirs = gossip::Believed(state_.peer_marks, peer);
    if (theirs.epoch != state_.epoch.number || !theirs.is_ready) continue;
    base::Hlc bound = 0;
    for (const gossip::Token* const held : {&peer.heartbeat.heads, &peer.heartbeat.ahead}) {
      for (const base::Version& version : *held) bound = std::max(bound, version.hlc);
    }
    return bound;
  }
  return absl::nullopt;
}

absl::Status Seating::Refusal() const {
  SLIP_RETURN_IF_ERROR(CheckAdded());
  if (state_.own.is_stale) return StaleError();
  if (state_.epoch.number == 0 || unsafe_through_.has_value()) return absl::OkStatus();
  return base::WithReason(
      absl::UnavailableError(
          "this node has yet to be admitted, which takes a majority of the voters"),
      gossip::kReasonLevelUnreachable);
}

void Seating::Wish(absl::Time now) {
  gossip::EpochProgress& own = state_.own;
  const std::vector<std::string> unknown = state_.book.Unknown();
  own.wants_added.clear();
  for (const std::string& endpoint : unknown) {
    const auto found = state_.outsiders.find(endpoint);
    if (found != state_.outsiders.end()) own.wants_added.insert(found->second.summary.node_id);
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

absl::Duration Seating::Absence(gossip::SeatId seat, absl::Time now) const {
  const auto seen_at = seen_at_.find(seat);
  return seen_at == seen_at_.end() ? absl::ZeroDuration() : now - seen_at->second;
}

absl::Status Seating::CheckAdded() const {
  if (is_removed_ || state_.epoch.SeatOf(node_id_) != nullptr) return absl::OkStatus();
  if (state_.epoch.number == 0 && state_.options.join.empty()) {
    if (!has_lost_epoch_ || !state_.members().others().empty()) return absl::OkStatus();
    return base::WithReason(
        absl::UnavailableError("this node has lost its file `members`; wait until a member calls "
                               "it, or start it with --join"),
        gossip::kReasonNotAMember);
  }
  // A node with a new directory is called at the address of its seat.
  const auto& peers = state_.peer_marks.present();
  const bool may_have_seat =
      peers.empty() || state_.peer_marks.IsSeen(node_id_) || state_.members().HasSeatOfSelf();
  if (state_.epoch.number != 0 && may_have_seat) return absl::OkStatus();
  const std::string mend =
      is_applying()
          ? "it has asked to join; if that lasts, `slipctl status` on a member says why"
          : absl::StrCat("run `slipctl member add ", state_.own_endpoint, "` on a member");
  return base::WithReason(
      absl::UnavailableError(absl::StrCat("this node is not a member of the cluster; ", mend)),
      gossip::kReasonNotAMember);
}

absl::Status Seating::CheckNotRemoved() const {
  if (!is_removed_) return absl::OkStatus();
  return base::WithReason(
      absl::UnavailableError(absl::StrCat(
          "this node was removed from its cluster; switch it off, or run `slipctl member add ",
          state_.own_endpoint, "` on a member")),
      gossip::kReasonNotAMember);
}

bool Seating::is_applying() const {
  const bool wants_to = !state_.options.join.empty() || state_.options.is_non_voter;
  return wants_to && !is_removed_ && state_.epoch.SeatOf(node_id_) == nullptr;
}

bool Seating::IsChanging(absl::Time now) const {
  const gossip::PeerMarks& peer_marks = state_.peer_marks;
  size_t present_count = peer_marks.is_voter() ? 1 : 0;
  bool is_someone_late =
      (peer_marks.is_voter() && !peer_marks.votes()) || !unsafe_through_.has_value();
  for (const gossip::Member* const member : state_.members().others()) {
    const gossip::PeerMarks::Peer* const peer = peer_marks.Find(*member);
    if (peer == nullptr || !peer->heartbeat.progress.has_value()) continue;
    if (peer->heartbeat.progress->epoch > state_.epoch.number) return true;
    if (member->role != gossip::MemberRole::kVoter) continue;
    ++present_count;
    is_someone_late = is_someone_late || !peer_marks.Votes(*peer);
  }
  return state_.epoch.number != 0 && CheckAdded().ok() && !state_.own.is_stale && is_someone_late &&
         2 * present_count > peer_marks.voter_count() &&
         now < entered_at_.value_or(now) + kChangeTimeMax;
}

gossip::SeatId Seating::OwnSeat() const {
  const gossip::Seat* const seat = state_.epoch.SeatOf(node_id_);
  return seat == nullptr ? 0 : seat->id;
}

absl::optional<std::vector<gossip::Contact>> Seating::TakeContacts() {
  if (!std::exchange(has_new_contacts_, false)) return absl::nullopt;
  return contacts_;
}

}  // namespace slipstream::node
