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
#include "gossip/members/steward.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"
#include "node/replica/epoch_view.h"
#include "node/replica/protocol_state.h"
#include "node/replica/replica_types.h"
#include "node/replica/seating.h"

namespace slipstream::node {
namespace {

MemberPhase PhaseOf(const absl::optional<gossip::EpochProgress>& progress, uint64_t epoch) {
  if (epoch == 0) return MemberPhase::kUnknown;
  if (!progress.has_value()) return MemberPhase::kOld;
  if (progress->is_recovering || progress->epoch == 0) return MemberPhase::kRecovering;
  if (progress->is_stale) return MemberPhase::kStale;
  return progress->is_ready && progress->epoch == epoch ? MemberPhase::kReady
                                                        : MemberPhase::kTransferring;
}

// Says where --peers differs from the epoch, and who cannot be added.
void ReportWishes(const ProtocolState& state, const gossip::Outlook& outlook,
                  std::vector<std::string>& problems) {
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
  std::vector<gossip::Candidate> waiting = outlook.applicants;
  for (const gossip::Candidate& applicant : outlook.applicants) {
    const gossip::Seat* const there = state.epoch.Named(applicant.endpoint);
    if (there == nullptr ||
        (there->role == gossip::MemberRole::kNonVoter && applicant.progress->wants_no_vote))
      continue;
    problems.push_back(absl::StrCat(
        "a node asks to join with the address of ", there->name, ", ", applicant.endpoint,
        ", but does not answer there; if it is another machine, give it another --listen"));
  }
  for (const gossip::Seat& seat : state.epoch.seats) {
    const absl::optional<gossip::Candidate> holder = outlook.Holder(seat);
    if (holder.has_value() && holder->summary.node_id != seat.node_id) waiting.push_back(*holder);
  }
  for (const gossip::Candidate& candidate : waiting) {
    const absl::Status refusal = gossip::CheckCandidate(candidate, outlook.own);
    if (!refusal.ok())
      problems.push_back(absl::StrCat("a node cannot be admitted: ", refusal.message()));
  }
}

}  // namespace

EpochView ReportEpoch(const ProtocolState& state, const Seating& seating,
                      const gossip::Outlook& outlook, absl::Time now) {
  const gossip::Epoch& epoch = state.epoch;
  EpochView view{.number = epoch.number, .cluster_id = epoch.cluster_id};
  for (const absl::Status& status : {seating.CheckNotRemoved(), seating.CheckAdded()}) {
    if (!status.ok()) view.problems.emplace_back(status.message());
  }
  if (!view.problems.empty()) view.role = gossip::MemberRole::kOutsider;
  if (const absl::Status error = state.store.members().save_error(); !error.ok()) {
    view.problems.push_back(
        absl::StrCat("the file `members` cannot be written, so this node takes no part in changes "
                     "of members; look at its disk: ",
                     error.message()));
  }
  if (epoch.number == 0 || view.role == gossip::MemberRole::kOutsider) return view;

  view.phase = PhaseOf(state.own, epoch.number);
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
      view.holders.push_back({.name = seat.name, .away = seating.Absence(seat.id, now)});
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
  if (state.has_pooled) {
    view.problems.push_back(
        "all voters were stale, so they have pooled their keys, and some that were deleted may be "
        "back; check the data, and restart this node to end this notice");
  }
  if (state.own.is_ready) ReportWishes(state, outlook, view.problems);
  return view;
}

void ReportSeat(const ProtocolState& state, const gossip::Member& member,
                MemberState& member_state) {
  member_state.role = member.role;
  const gossip::Seat* const seat = state.epoch.Find(member.seat);
  if (seat == nullptr) return;
  member_state.member_name = seat->name;
  if (const gossip::PeerMarks::Peer* const peer = state.peer_marks.Find(member)) {
    member_state.phase = PhaseOf(peer->heartbeat.progress, state.epoch.number);
  }
}

}  // namespace slipstream::node
