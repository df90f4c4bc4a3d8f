#include "node/replica/epoch_report.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/members/change.h"
#include "gossip/members/epoch.h"
#include "gossip/members/fitness.h"
#include "gossip/members/steward.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/replica/epoch_view.h"
#include "node/replica/protocol_state.h"
#include "node/replica/replica_types.h"
#include "node/replica/seating.h"

namespace slipstream::node {
namespace {

MemberPhase PhaseOf(const gossip::EpochProgress& progress, const gossip::Epoch& epoch) {
  if (epoch.number == 0) return MemberPhase::kUnknown;
  if (progress.is_recovering || progress.epoch == 0) return MemberPhase::kRecovering;
  if (progress.is_stale) return MemberPhase::kStale;
  // This node may be the one that lags, and stays behind for as long as its disk is full.
  const bool is_current =
      progress.epoch == epoch.number ? progress.tag == epoch.tag : progress.epoch > epoch.number;
  return progress.is_ready && is_current ? MemberPhase::kReady : MemberPhase::kTransferring;
}

// Says which members are not believed, and which keep data for the operator.
void ReportAccidents(const ProtocolState& state, std::vector<std::string>& problems) {
  for (const gossip::Member* const member : state.members().others()) {
    const gossip::Seat* const seat = state.epoch.Find(member->seat);
    const gossip::PeerMarks::Peer* const peer = state.peer_marks.Find(*member);
    if (seat == nullptr) continue;
    if (member->is_forked())
      problems.push_back(absl::StrCat(seat->name, ": ", member->error.message()));
    if (peer == nullptr) continue;
    if (state.peer_marks.IsDisputed(member->node_id())) {
      problems.push_back(
          absl::StrCat(seat->name,
                       " has forgotten deletes that this node has not seen, so one of the two is "
                       "an old copy or a clone, and they exchange nothing; start all voters, and "
                       "if this stays, run `slipctl member start-over` on the copy"));
    }
    if (peer->heartbeat.progress.has_set_aside) {
      problems.push_back(absl::StrCat(
          seat->name, " has set data aside; `slipctl status` on that node says where"));
    }
  }
  if (state.own.brings_keys && !state.own.is_alone) {
    problems.push_back(
        "this non-voter finds another cluster where its voters were; if they were restored from a "
        "backup, `slipctl status` on one of them has the command that takes it back with its "
        "writes");
  }
}

// Says which flags have no effect, and which are missing.
void ReportFlags(const ProtocolState& state, EpochView& view) {
  if (state.options.is_non_voter && view.role != gossip::MemberRole::kNonVoter &&
      !state.own.is_recovering) {
    view.problems.push_back(
        absl::StrCat("--non-voter has no effect, as this node is a voter already; remove the flag",
                     view.voter_count == 1
                         ? ""
                         : absl::StrCat(", or run `slipctl member add ",
                                        state.epoch.Named(view.name)->endpoint, " --non-voter`")));
  }
  for (const std::string& endpoint : state.book.join()) {
    const gossip::Member* const member = state.members().At(endpoint);
    if (member == nullptr || member->seat != 0 || member->state != gossip::PeerState::kForeign ||
        state.own.brings_keys)
      continue;
    view.problems.push_back(
        absl::StrCat("--join names ", endpoint, ", but ", member->error.message()));
  }
  if (state.epoch.seats.size() > 1 && !state.book.NamesOthers()) {
    view.remarks.push_back(
        "this node would serve by itself if it lost its disk, as no flag names another member; add "
        "--join with their addresses to its configuration");
  }
}

// Says where --peers differs from the epoch, and who cannot be added.
void ReportWishes(const ProtocolState& state, const gossip::Outlook& outlook, EpochView& view) {
  std::vector<std::string>& problems = view.problems;
  for (const std::string& endpoint : state.book.Unknown()) {
    const auto outsider = state.outsiders.find(endpoint);
    if (outsider != state.outsiders.end()) {
      if (const absl::Status refusal = gossip::CheckCandidate(outsider->second, outlook.own);
          !refusal.ok()) {
        problems.push_back(
            absl::StrCat("--peers names a node that cannot be added: ", refusal.message()));
        continue;
      }
    }
    problems.push_back(absl::StrCat("--peers names ", endpoint,
                                    ", which is not a member; it is added when it runs and a "
                                    "majority of the voters name it, or by `slipctl member add ",
                                    endpoint, "`"));
  }
  for (const gossip::SeatId id : state.book.Unlisted()) {
    const std::string& name = state.epoch.Find(id)->name;
    problems.push_back(absl::StrCat("--peers no longer names the member ", name,
                                    "; it is removed when a majority of the voters no longer name "
                                    "it, or by `slipctl member remove ",
                                    name, "`"));
  }
  const auto report = [&problems](const absl::Status& refusal) {
    if (!refusal.ok())
      problems.push_back(absl::StrCat("a node cannot be admitted: ", refusal.message()));
  };
  for (const gossip::Candidate& applicant : outlook.applicants) {
    if (!state.epoch.HasExpelled(applicant.summary.node_id)) {
      report(gossip::CheckApplicant(applicant, outlook));
      continue;
    }
    view.remarks.push_back(absl::StrCat(
        "the node ", applicant.summary.name,
        " was removed, and still runs; switch it off, or take it back with `slipctl member add ",
        applicant.endpoint, " --non-voter`"));
  }
  for (const gossip::Seat& seat : state.epoch.seats) {
    const absl::optional<gossip::Candidate> holder = outlook.Holder(seat);
    if (holder.has_value() && holder->summary.node_id != seat.node_id)
      report(gossip::CheckHeir(*holder, seat, outlook));
  }
}

}  // namespace

EpochView ReportEpoch(const ProtocolState& state, const Seating& seating,
                      const ContactKeeper& contacts, const gossip::Outlook& outlook,
                      absl::Time now) {
  const gossip::Epoch& epoch = state.epoch;
  EpochView view{.number = epoch.number, .cluster_id = epoch.cluster_id};
  if (!TakesPart(state.phase)) {
    view.problems.emplace_back(seating.refusal().message());
    view.role = gossip::MemberRole::kOutsider;
  }
  if (const Discarder& discarder = state.store.discarder(); discarder.has_folder()) {
    view.problems.push_back(absl::StrCat(
        "this node has set data aside that its cluster does not have, in ", discarder.folder(),
        "; take from it what you need (docs/troubleshooting.md), and delete that folder"));
  }
  if (const absl::Status error = state.store.members().save_error(); !error.ok()) {
    view.problems.push_back(
        absl::StrCat("the file `members` cannot be written, so this node takes no part in changes "
                     "of members; look at its disk: ",
                     error.message()));
  }
  if (epoch.number == 0 || view.role == gossip::MemberRole::kOutsider) return view;

  view.phase = PhaseOf(state.own, epoch);
  const std::set<gossip::NodeId> ready = outlook.Ready();
  for (const gossip::Seat& seat : epoch.seats) {
    const bool is_voter = seat.role == gossip::MemberRole::kVoter;
    if (is_voter) ++view.voter_count;
    if (is_voter && ready.contains(seat.node_id)) ++view.ready_voter_count;
    if (seat.node_id == outlook.own.summary.node_id) {
      view.name = seat.name;
      view.role = seat.role;
    } else if (state.peer_marks.Find(seat.node_id) != nullptr) {
      if (!ready.contains(seat.node_id)) view.holders.push_back({.name = seat.name});
    } else if (!state.peer_marks.IsSeen(seat.node_id) || state.peer_marks.is_voter()) {
      view.holders.push_back({.name = seat.name, .away = contacts.Absence(seat.id, now)});
    }
  }
  for (const gossip::Member* const member : state.members().others()) {
    if (member->role != gossip::MemberRole::kFormer ||
        member->state != gossip::PeerState::kUnreachable || !ready.empty())
      continue;
    const auto seat =
        std::find_if(epoch.earlier.begin(), epoch.earlier.end(),
                     [member](const gossip::Seat& each) { return each.id == member->seat; });
    view.problems.push_back(
        absl::StrCat("the writes of ", seat->name,
                     ", which was removed, have yet to be taken over; start it once more, or if it "
                     "is lost for good, run `slipctl member remove ",
                     seat->name, " --force`"));
  }
  // A node alone is stale only after a loss that its operator has accepted.
  if (seating.has_pooled() && epoch.seats.size() > 1) {
    view.problems.push_back(
        "all voters were stale, so they have pooled their keys, and some that were deleted may be "
        "back; check the data, and once all members are back, restart this node to end this "
        "notice");
  }
  ReportAccidents(state, view.problems);
  ReportFlags(state, view);
  if (state.own.is_ready) ReportWishes(state, outlook, view);
  return view;
}

void ReportSeat(const ProtocolState& state, const gossip::Member& member,
                MemberState& member_state) {
  member_state.role = member.role;
  member_state.conditions = gossip::ConditionsOf(member, state.peer_marks);
  const gossip::Seat* const seat = state.epoch.Find(member.seat);
  if (seat == nullptr) return;
  member_state.member_name = seat->name;
  if (const gossip::PeerMarks::Peer* const peer = state.peer_marks.Find(member)) {
    member_state.phase = PhaseOf(peer->heartbeat.progress, state.epoch);
  }
}

}  // namespace slipstream::node
