#include "node/replica/seating.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/version.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/ledger.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/marks/token.h"
#include "gossip/members/address_book.h"
#include "gossip/members/change.h"
#include "gossip/members/epoch.h"
#include "gossip/members/floor_check.h"
#include "gossip/members/founding.h"
#include "gossip/members/transfer.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/files/members_file.h"
#include "node/replica/protocol_state.h"
#include "node/store/floor_keeper.h"
#include "node/store/replica_store.h"
#include "storage/engine.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node {
namespace {

// How long after a new epoch calls wait for the members to get ready in it.
constexpr absl::Duration kChangeTimeMax = absl::Seconds(10);
// How often the node looks whether the background has raised a floor that it waits for.
constexpr absl::Duration kFloorPause = absl::Milliseconds(20);
constexpr int kClosingsPerGrace = 4;

std::vector<base::Version> VersionsOf(const Quarantine::List& list) {
  std::vector<base::Version> versions;
  for (const storage::QuarantinedKey& each : list.keys) versions.push_back(each.version);
  return versions;
}

// Whether `epoch` has gone on by force from a cluster that still has its majority, and in which one
// of the supposed survivors still takes part.
bool IsForcedByCopy(const gossip::Epoch& epoch, const ProtocolState& state) {
  if (epoch.forced_from == 0 || epoch.forced_from != state.epoch.cluster_id ||
      !state.peer_marks.Check(gossip::Level::kQuorum).ok())
    return false;
  const gossip::Outlook outlook = state.outlook();
  return std::any_of(epoch.seats.begin(), epoch.seats.end(), [&outlook](const gossip::Seat& seat) {
    const absl::optional<gossip::Candidate> holder = outlook.Holder(seat);
    return seat.role == gossip::MemberRole::kVoter && holder.has_value() &&
           holder->summary.actor != seat.actor;
  });
}

// Whether the node serves by itself, or would but for its flags, and has always done so.
bool HasRunAlone(const MembersFile& file, gossip::NodeId node_id) {
  return file.is_pristine &&
         (file.epoch.IsOnlyOf(node_id) || (file.epoch.number == 0 && !file.expects_cluster));
}

}  // namespace

gossip::Entry JudgeEntry(const gossip::Epoch& heard, gossip::Delivery delivery,
                         const MembersFile& file, const ProtocolState& state) {
  if (file.reopening != Reopening::kNone) return gossip::Entry::kNone;
  const storage::Engine& engine = state.store.engine();
  gossip::Past past = file.is_pristine ? gossip::Past::kNew : gossip::Past::kAmongOthers;
  if (HasRunAlone(file, engine.node_id()) && engine.appended_lsn() != 0)
    past = gossip::Past::kAlone;
  // A peer's call runs this too, so it must not look at the protocol's own tables.
  const std::shared_ptr<const ClusterView> view = state.view.Get();
  const bool reaches_voter =
      std::any_of(view->members.begin(), view->members.end(), [](const MemberState& member) {
        return !member.self && member.reachable && member.role == gossip::MemberRole::kVoter;
      });
  // A node that has been among others offers its keys only while it is stranded.
  const bool is_stranded =
      past == gossip::Past::kAmongOthers && view->heartbeat.progress.brings_keys;
  return gossip::JudgeEntry(heard, delivery,
                            {.node_id = engine.node_id(),
                             .machine = state.options.machine,
                             .past = past,
                             .is_merging = file.is_merging,
                             .is_stranded = is_stranded,
                             .reaches_voter = reaches_voter,
                             .present = file.epoch,
                             .accepted = file.promise.accepted});
}

Seating::Seating(ProtocolState* state, ContactKeeper* contacts)
    : state_(*state),
      contacts_(*contacts),
      node_id_(state->store.engine().node_id()),
      stability_(node_id_, &state->epoch, &state->peer_marks) {
  state_.own.window_end = state_.store.members().saved()->window_end;
  transfer_.emplace(&state_.epoch, &state_.peer_marks, absl::InfinitePast());
}

bool Seating::Enter(const gossip::Epoch& epoch, gossip::Delivery delivery, absl::Time now) {
  const storage::ExcusedWait for_members;
  using gossip::Entry;
  ReplicaStore& store = state_.store;
  if (delivery != gossip::Delivery::kMade && IsForcedByCopy(epoch, state_)) return false;
  const Entry entry = JudgeEntry(epoch, delivery, *store.members().saved(), state_);
  if (entry == Entry::kStartOver) Reopen(Reopening::kStartOver);
  if (entry == Entry::kNone || entry == Entry::kStartOver) return false;
  bool is_saved = false;
  const auto save = [&] {
    is_saved = Save([&](MembersFile& file) {
      if (entry != Entry::kFollow) NoteNewCluster(entry, file);
      NoteEpoch(epoch, file);
    });
    if (!is_saved || entry == Entry::kFollow) return false;
    store.ledger().set_stable(store.members().saved()->stable);
    // What it has vouched for elsewhere says nothing here; and it may have lost its promises.
    if (entry != Entry::kFound && store.ledger().votes())
      store.ledger().set_doubt(gossip::Doubt::kNoMarks);
    is_only_accused_ = false;
    state_.book.Clear();
    unsafe_through_.reset();
    return true;
  };
  entry == Entry::kFollow ? static_cast<void>(save()) : store.floors().ChangeCluster(save);
  if (!is_saved) return false;

  // While it had no seat, stable marks have risen without it.
  const gossip::Seat* const seat = epoch.SeatOf(node_id_);
  if (seat != nullptr && state_.epoch.number != 0 && seat->id != OwnSeat()) {
    if (store.ledger().votes() || store.ledger().doubt() == gossip::Doubt::kRolledBack)
      store.ledger().set_doubt(gossip::Doubt::kReadmitted);
    unsafe_through_.reset();
  }
  state_.epoch = epoch;
  store.EnterEpoch(epoch);
  // The node grants no window of an earlier epoch from now on.
  state_.own.window_end = store.members().saved()->window_end;
  // Among many members, the news that a removed one has entered the epoch may wait for its turn.
  const absl::Duration news_time = (state_.gossiper.cycle() - state_.interval()) / 5;
  transfer_.emplace(&state_.epoch, &state_.peer_marks, now + news_time);
  stability_.OnNewEpoch();
  store.floors().Permit({});
  state_.plan.ForgetFailures();
  entered_at_ = now;
  Settle(now);
  return true;
}

bool Seating::Save(absl::FunctionRef<void(MembersFile&)> change) {
  const storage::ExcusedWait for_members;
  if (!state_.store.members().Change(change).ok()) return false;
  state_.has_changed = true;
  return true;
}

bool Seating::EndMerging() {
  return Save([](MembersFile& file) { file.is_merging = false; });
}

bool Seating::SetPooled(bool is_pooled) {
  return Save([is_pooled](MembersFile& file) { file.is_pooled = is_pooled; });
}

bool Seating::Reopen(Reopening reopening) {
  return Save([reopening](MembersFile& file) { file.reopening = reopening; });
}

void Seating::NoteNewCluster(gossip::Entry entry, MembersFile& file) const {
  storage::Engine& engine = state_.store.engine();
  const bool is_foreign = entry == gossip::Entry::kMerge;
  // A node that was still merging has taken no records from the cluster that it leaves.
  file.is_adopted = is_foreign && (file.is_merging ? file.is_adopted : !file.is_pristine);
  file.is_merging = is_foreign && engine.appended_lsn() != 0;
  // Any other directory may be an old disk of that cluster, which was right up to its own floor.
  file.stable = is_foreign || state_.store.floors().is_stale() ? 0 : engine.floor().hlc;
  if (file.is_pristine && entry != gossip::Entry::kFound) file.is_blank = true;
  file.has_lost_epoch = false;
  file.ready_in = 0;
  // The node has not been removed from the cluster that it leaves.
  if (is_foreign) file.epoch = {};
  file.aliases.clear();
}

void Seating::NoteEpoch(const gossip::Epoch& epoch, MembersFile& file) const {
  if (epoch.SeatOf(node_id_) != nullptr) {
    file.is_removed = false;
    if (epoch.seats.size() > 1) file.is_pristine = false;
  } else if (epoch.HasExpelled(node_id_)) {
    file.is_removed = true;
  } else if (file.epoch.SeatOf(node_id_) != nullptr) {
    // A non-voter that was removed for its absence joins again.
    file.is_removed =
        !state_.options.is_non_voter ||
        std::any_of(epoch.earlier.begin(), epoch.earlier.end(),
                    [this](const gossip::Seat& seat) { return seat.node_id == node_id_; });
  }
  if (epoch.cluster_id != file.epoch.cluster_id) file.ready_in = 0;
  file.epoch = epoch;
  file.promise = {};
}

// The contacts depend on the phase, and the phase on whether there are any.
void Seating::Settle(absl::Time now) {
  Describe();
  if (contacts_.Review(now)) Describe();
  if (ReviewPast()) Describe();
}

void Seating::Review(absl::Time now) {
  if (!entered_at_.has_value()) entered_at_ = now;
  // A node that is alone has no exchange that would bring a review about.
  next_review_ = now + state_.options.expired_grace / (2 * kClosingsPerGrace);
  HearFloors();
  NoticeRollBack();
  Settle(now);
  if (state_.epoch.number == 0) return;
  if (state_.store.floors().is_behind()) next_review_ = now + kFloorPause;
  ReviewForeignFloor();
  ReviewMerging();
  ReviewTransfer(now);
  ReviewStability(now);
  contacts_.Wish(now);
}

bool Seating::ReviewPast() {
  const std::shared_ptr<const MembersFile> file = state_.store.members().saved();
  if (!file->is_pristine || state_.epoch.number != 0) return false;
  const bool expects = state_.phase != gossip::Phase::kAlone &&
                       (file->expects_cluster || state_.store.engine().appended_lsn() == 0);
  return expects != file->expects_cluster &&
         Save([expects](MembersFile& next) { next.expects_cluster = expects; });
}

void Seating::HearFloors() {
  FloorKeeper& floors = state_.store.floors();
  const gossip::Ledger& ledger = state_.store.ledger();
  // An accusation of a rollback is no evidence, as a clone makes those too.
  const bool is_sound =
      ledger.votes() || (ledger.doubt() == gossip::Doubt::kRolledBack && is_only_accused_);
  const bool lacks_data = !is_sound || floors.is_stale() || OwnSeat() == 0;
  gossip::FloorVerdict verdict =
      gossip::JudgeFloors(state_.outlook(), lacks_data ? ~base::Hlc{0} : ledger.stable());
  floors.Hear(verdict.believed);
  disputed_ = std::move(verdict.disputed);
}

void Seating::NoticeRollBack() {
  if (was_rolled_back_) return;
  ReplicaStore& store = state_.store;
  const auto accuses = [&](const gossip::Sighting& sighting) {
    if (sighting.node_id != node_id_) return false;
    return sighting.is_rolled_back ||
           (sighting.actor != store.engine().actor() && sighting.lsn > store.keeper().opened_lsn());
  };
  for (const auto& [node_id, peer] : state_.peer_marks.present()) {
    const gossip::Heartbeat& theirs = peer.heartbeat;
    // A peer in a fork, or with a floor from elsewhere, may have known a clone of this node.
    const bool is_believed =
        (theirs.progress.epoch == 0 || ShareEpoch(theirs.progress, state_.own)) &&
        !disputed_.contains(node_id);
    if (!is_believed || std::none_of(theirs.others.begin(), theirs.others.end(), accuses)) continue;
    was_rolled_back_ = true;
    is_only_accused_ = store.ledger().votes();
    return store.ledger().set_doubt(gossip::Doubt::kRolledBack);
  }
}

// No member takes such a floor, so the node could never be repaired.
void Seating::ReviewForeignFloor() {
  const gossip::Seat* const seat = state_.epoch.SeatOf(node_id_);
  const bool merges =
      seat != nullptr && seat->may_merge && state_.own.is_stale && !state_.own.is_recovering;
  const bool is_heir = seat == nullptr && state_.phase == gossip::Phase::kRecovering;
  if ((merges || is_heir) && gossip::HasForeignFloor(state_.outlook()))
    Reopen(merges ? Reopening::kDropFloor : Reopening::kStartOver);
}

// In a cluster that has never collected, old records spread as they are. Once the node has a seat,
// the floor waits for it.
void Seating::ReviewMerging() {
  if (!state_.store.members().saved()->is_merging || OwnSeat() == 0 ||
      state_.store.floors().heard_hlc() != 0)
    return;
  size_t count = 1;
  bool is_any_ready = false;
  for (const gossip::Member* const member : state_.members().others()) {
    const gossip::PeerMarks::Peer* const peer = state_.peer_marks.Find(*member);
    if (peer == nullptr || !state_.peer_marks.IsInEpoch(*peer) || !IsSeated(member->role)) continue;
    if (peer->heartbeat.progress.floor.hlc != 0) continue;
    is_any_ready = is_any_ready || peer->heartbeat.progress.is_ready;
    // A new directory at a seat's address counts too: its admission may take this node's vote.
    ++count;
  }
  if (is_any_ready || count == state_.epoch.seats.size()) EndMerging();
}

void Seating::ReviewTransfer(absl::Time now) {
  const gossip::EpochProgress& own = state_.own;
  if (state_.phase != gossip::Phase::kTransferring) return;
  if (!transfer_->IsDone(OwnSeat(), own.was_ready, now)) {
    for (const gossip::NodeId source : transfer_->Sources(OwnSeat(), own.was_ready)) {
      state_.plan.Require(source);
    }
    if (now < transfer_->farewell_end())
      next_review_ = std::min(next_review_, transfer_->farewell_end());
    return;
  }
  const storage::ExcusedWait for_members;
  const uint64_t number = state_.epoch.number;
  const bool is_durable = (state_.store.ExposedLsn() == 0 && !state_.store.ShowsUnsynced()) ||
                          state_.store.engine().Flush(storage::Engine::FlushMode::kSync).ok();
  const base::Hlc window_end = std::max(own.window_end, transfer_->window_end());
  const auto note_ready = [=](MembersFile& file) {
    file.ready_in = number;
    file.is_blank = false;
    file.window_end = std::max(file.window_end, window_end);
  };
  if (!is_durable || !state_.store.members().Change(note_ready).ok()) {
    next_review_ = std::min(next_review_, now + state_.interval());
    return;
  }
  state_.own.window_end = window_end;
  if (!state_.store.ledger().votes()) {
    state_.store.ledger().set_doubt(gossip::Doubt::kNone);
    // Its peers rely on the vote once they hear of it, so a crash must not take it back.
    state_.store.keeper().Save();
  }
  Settle(now);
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
  if (!ShareEpoch(before, state_.own)) return;
  transfer_->OnCaughtUp(member.seat, actor, before);
  stability_.OnCaughtUp(member.node_id(), closed, now);
}

gossip::PhaseFacts Seating::GatherFacts(const MembersFile& file) const {
  const gossip::Epoch& epoch = state_.epoch;
  const gossip::AddressBook& book = state_.book;
  const gossip::Seat* const seat = epoch.SeatOf(node_id_);
  const bool is_by_itself = epoch.number == 0 || HasRunAlone(file, node_id_);
  // A list with all voters and this node can only mean that the node is to be added.
  const bool is_listed = seat == nullptr && file.ready_in == 0 &&
                         (state_.options.is_in_peers || book.ListsSelf()) && book.ListsAllVoters();
  // It may have lost its seat by a long absence, or not have got one yet.
  const bool is_non_voter =
      seat != nullptr ? seat->role == gossip::MemberRole::kNonVoter
                      : state_.options.is_non_voter && epoch.number != 0 && !file.is_pristine;
  return {.epoch = epoch.number,
          .ready_in = file.ready_in,
          .has_peers = !state_.members().others().empty(),
          .awaits_cluster = is_by_itself && ((file.has_lost_epoch && !book.NamesOthers()) ||
                                             gossip::AwaitsCluster(state_.outlook())),
          .has_seat = seat != nullptr,
          // A node with a new directory is called at the address of its seat.
          .may_inherit = seat == nullptr &&
                         (state_.peer_marks.present().empty() ||
                          state_.peer_marks.IsSeen(node_id_) || state_.members().HasSeatOfSelf()),
          .is_life_admitted = seat != nullptr && seat->actor == state_.store.engine().actor(),
          .is_sound = state_.store.ledger().votes(),
          .is_merging = file.is_merging,
          .is_stale = state_.store.floors().is_stale(),
          .is_removed = file.is_removed,
          .asks_back = state_.options.is_non_voter && epoch.HasExpelled(node_id_),
          .must_reopen = file.reopening != Reopening::kNone,
          .wants_to_join = !book.join().empty() || state_.options.is_non_voter || is_listed,
          .has_lost_epoch = file.has_lost_epoch,
          .has_run_alone = HasRunAlone(file, node_id_),
          .is_stranded = is_non_voter && IsStranded()};
}

bool Seating::IsStranded() const {
  const auto is_stranger = [this](const auto& each) {
    return gossip::IsOfOtherCluster(each.second.progress, state_.own);
  };
  return !state_.peer_marks.ReachesVoter() &&
         std::any_of(state_.outsiders.begin(), state_.outsiders.end(), is_stranger);
}

void Seating::Describe() {
  const gossip::Epoch& epoch = state_.epoch;
  ReplicaStore& store = state_.store;
  const std::shared_ptr<const MembersFile> file = store.members().saved();
  const gossip::Seat* const seat = epoch.SeatOf(node_id_);
  const gossip::MemberRole role = seat == nullptr ? gossip::MemberRole::kOutsider : seat->role;
  gossip::EpochProgress& own = state_.own;
  own.cluster_id = epoch.cluster_id;
  own.epoch = epoch.number;
  own.tag = epoch.tag;
  own.is_alone = epoch.number != 0 && file->is_pristine;
  own.wants_no_vote = state_.options.is_non_voter;
  own.is_pooled = file->is_pooled || store.lacks_records();
  own.has_set_aside = store.discarder().has_unconfirmed() || store.discarder().has_folder();
  own.floor = store.floors().floor();
  own.offer = role == gossip::MemberRole::kNonVoter ? store.floors().prompt_offer()
                                                    : store.floors().offer();
  // A rising floor would cut the passes of the pool short, and pass records that may return.
  if (own.is_pooled) own.offer = {};
  has_pooled_ = has_pooled_ || file->is_pooled;

  gossip::PhaseFacts facts = GatherFacts(*file);
  facts.disk = store.disk().state();
  state_.phase = gossip::PhaseOf(facts);
  gossip::DescribePhase(facts, own);
  if (own.is_recovering && !facts.is_removed) unsafe_through_.reset();
  if (seat != nullptr && !own.is_recovering && !unsafe_through_.has_value())
    unsafe_through_ = facts.is_sound || epoch.number == 1 ? 0 : FindUnsafeBound();
  // The first member to answer may have a clock that is ahead.
  if (unsafe_through_.value_or(0) > store.engine().last_hlc())
    unsafe_through_ = std::min(*unsafe_through_, FindUnsafeBound().value_or(*unsafe_through_));
  facts.knows_unsafe_bound = unsafe_through_.has_value();
  refusal_ = gossip::RefusalOf(facts, state_.own_endpoint);
  // The writes that still wait at a removed node may yet reach their level.
  const bool lets_waits_end =
      state_.phase == gossip::Phase::kRemoved && facts.knows_unsafe_bound && !facts.is_stale;
  state_.peer_marks.set_quorum_rule({.cluster_id = epoch.cluster_id,
                                     .epoch = epoch.number,
                                     .tag = epoch.tag,
                                     .actor = store.engine().actor(),
                                     .member_count = epoch.seats.size(),
                                     .voter_count = epoch.Voters().size(),
                                     .is_voter = role == gossip::MemberRole::kVoter,
                                     .is_joining = role == gossip::MemberRole::kJoining,
                                     .is_ready = own.is_ready,
                                     .unsafe_through = unsafe_through_.value_or(0),
                                     .refusal = lets_waits_end ? absl::OkStatus() : refusal_,
                                     .disputed = disputed_,
                                     .quarantined = VersionsOf(*store.quarantine().last())});
}

// No stable mark is above what a member that is ready has seen, and none rises in this epoch
// without this node. That holds for each of them, so the least bound counts.
absl::optional<base::Hlc> Seating::FindUnsafeBound() const {
  absl::optional<base::Hlc> least;
  for (const auto& [node_id, peer] : state_.peer_marks.present()) {
    const gossip::EpochProgress theirs = gossip::Believed(state_.peer_marks, peer);
    if (!ShareEpoch(theirs, state_.own) || !theirs.is_ready) continue;
    base::Hlc bound = 0;
    for (const gossip::Token* const held : {&peer.heartbeat.heads, &peer.heartbeat.ahead}) {
      for (const base::Version& version : *held) bound = std::max(bound, version.hlc);
    }
    least = std::min(bound, least.value_or(bound));
  }
  return least;
}

bool Seating::IsChanging(absl::Time now) const {
  const gossip::PeerMarks& peer_marks = state_.peer_marks;
  if (state_.phase == gossip::Phase::kFounding && peer_marks.CanFound())
    return now < state_.last_meeting + kChangeTimeMax;
  size_t present_count = peer_marks.is_voter() ? 1 : 0;
  bool is_someone_late =
      (peer_marks.is_voter() && !peer_marks.votes()) || !unsafe_through_.has_value();
  for (const gossip::Member* const member : state_.members().others()) {
    const gossip::PeerMarks::Peer* const peer = peer_marks.Find(*member);
    if (peer == nullptr) continue;
    // A node that cannot save that epoch will not be in it soon.
    if (peer->heartbeat.progress.epoch > state_.epoch.number)
      return state_.store.members().save_error().ok();
    if (member->role != gossip::MemberRole::kVoter) continue;
    ++present_count;
    is_someone_late = is_someone_late || !peer_marks.Votes(*peer);
  }
  return state_.epoch.number != 0 && state_.phase != gossip::Phase::kOutside &&
         !state_.own.is_stale && is_someone_late && 2 * present_count > peer_marks.voter_count() &&
         now < entered_at_.value_or(now) + kChangeTimeMax;
}

gossip::SeatId Seating::OwnSeat() const {
  const gossip::Seat* const seat = state_.epoch.SeatOf(node_id_);
  return seat == nullptr ? 0 : seat->id;
}

}  // namespace slipstream::node
