#include "gossip/members/steward.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "gossip/contact.h"
#include "gossip/marks/disk_state.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/marks/peer_marks.h"
#include "gossip/members/address_book.h"
#include "gossip/members/change.h"
#include "gossip/members/epoch.h"
#include "gossip/members/leadership.h"
#include "gossip/members/transfer.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {
namespace {

absl::optional<Epoch> Founding(const Outlook& outlook, uint64_t cluster_id) {
  const PeerMarks& peer_marks = outlook.peer_marks;
  if (!peer_marks.CanFound()) return absl::nullopt;
  std::vector<Candidate> founders = {outlook.own};
  for (const Member* const member : peer_marks.members().others()) {
    const PeerMarks::Peer* const peer = peer_marks.Find(*member);
    founders.push_back({member->endpoint, *member->summary, peer->heartbeat.progress});
    founders.back().summary.actor = peer->heartbeat.actor;
  }
  const bool is_wanted = founders.size() > 1 || outlook.wants_epoch || outlook.wants_to_lead ||
                         !outlook.applicants.empty();
  if (!is_wanted) return absl::nullopt;
  std::sort(founders.begin(), founders.end(), [](const Candidate& left, const Candidate& right) {
    return std::tie(left.summary.name, left.endpoint) <
           std::tie(right.summary.name, right.endpoint);
  });
  Epoch first = Founded(cluster_id, founders);
  if (first.Voters().empty()) return absl::nullopt;
  return first;
}

absl::optional<Epoch> Admission(const Outlook& outlook) {
  Epoch next = Following(outlook.epoch);
  for (Seat& seat : next.seats) {
    const absl::optional<Candidate> holder = outlook.Holder(seat);
    if (!holder.has_value() || !holder->progress.is_recovering) continue;
    if (holder->summary.node_id != seat.node_id) {
      if (next.SeatOf(holder->summary.node_id) != nullptr) continue;
      if (!CheckHeir(*holder, seat, outlook).ok()) continue;
    }
    // It may have lost writes that it has signed as the leader.
    if (seat.node_id == next.leader.node_id) next.leader = {};
    Admit(holder->summary, seat);
  }
  if (next.seats == outlook.epoch.seats) return absl::nullopt;
  return next;
}

bool IsCandidate(const Outlook& outlook) {
  const SerialRoute route = FindSerialRoute(outlook);
  return route.kind == SerialRoute::Kind::kCandidate && route.next == outlook.own.summary.node_id;
}

absl::optional<Epoch> Election(const Outlook& outlook) {
  // The wish may be older than the epoch.
  if (!outlook.wants_to_lead || !IsCandidate(outlook)) return absl::nullopt;
  return Elected(outlook.epoch, outlook.own.summary);
}

// Returns what a majority of the voters has in their `wishes`.
template <typename Id>
std::set<Id> Wanted(const Outlook& outlook, std::set<Id> EpochProgress::*wishes) {
  std::set<Id> wanted;
  const auto& peers = outlook.peer_marks.present();
  const auto has_wish = [wishes](const auto& each) {
    return !(each.second.heartbeat.progress.*wishes).empty();
  };
  // Seldom anybody has one, and this is asked at every review.
  if ((outlook.own.progress.*wishes).empty() &&
      std::none_of(peers.begin(), peers.end(), has_wish)) {
    return wanted;
  }
  const size_t voter_count = outlook.epoch.Voters().size();
  std::map<Id, size_t> counts;
  for (const Seat& seat : outlook.epoch.seats) {
    const absl::optional<Candidate> holder = outlook.Holder(seat);
    if (seat.role != MemberRole::kVoter || !holder.has_value()) continue;
    for (const Id id : holder->progress.*wishes) {
      if (2 * ++counts[id] > voter_count) wanted.insert(id);
    }
  }
  return wanted;
}

std::set<SeatId> Unwanted(const Outlook& outlook) {
  std::set<SeatId> unwanted = Wanted(outlook, &EpochProgress::wants_removed);
  std::erase_if(unwanted, [&outlook](SeatId id) { return outlook.epoch.Find(id) == nullptr; });
  return unwanted;
}

// Begins the lineage of an epoch that was stored without one.
absl::optional<Epoch> Upgrade(const Outlook& outlook) {
  if (outlook.epoch.has_lineage() || SettledOf(outlook) == Settled::kNo) return absl::nullopt;
  return Following(outlook.epoch);
}

bool HasBadDisk(const Outlook& outlook, const Seat& seat) {
  const absl::optional<Candidate> holder = outlook.Holder(seat);
  return holder.has_value() && holder->progress.disk != DiskState::kSound;
}

// Makes voters of those that have filled. Who is unwanted goes with that, as a new voter does not
// know that the list has ever named it, and would spoil the majority.
absl::optional<Epoch> Promotion(const Outlook& outlook) {
  const std::set<NodeId> ready = outlook.Ready();
  const std::set<NodeId> reachable = outlook.Reachable();
  Epoch next = Removed(outlook.epoch, Unwanted(outlook), reachable);
  bool promotes = false;
  for (Seat& seat : next.seats) {
    // Its wishes are of this epoch once it is ready. With a bad disk it may never be.
    if (seat.role == MemberRole::kVoter && reachable.contains(seat.node_id) &&
        !ready.contains(seat.node_id) && !HasBadDisk(outlook, seat))
      return absl::nullopt;
    const bool is_joining = seat.role == MemberRole::kJoining;
    if ((!is_joining && !seat.may_merge) || !ready.contains(seat.node_id)) continue;
    if (is_joining) seat.role = MemberRole::kVoter;
    seat.may_merge = false;
    promotes = true;
  }
  if (!promotes) return absl::nullopt;
  return next;
}

// Gives a seat the address to which its node has moved. Only voters propose that, as a non-voter
// may know a member by an address of its own network.
absl::optional<Epoch> Addressing(const Outlook& outlook) {
  absl::optional<Epoch> next;
  for (const Seat& seat : outlook.epoch.seats) {
    const std::string& called = outlook.book.EndpointOf(seat);
    if (called == seat.endpoint || outlook.peer_marks.Find(seat.node_id) == nullptr) continue;
    const bool is_first =
        IsWildcard(seat.endpoint) && !IsWildcard(called) && outlook.epoch.Named(called) == nullptr;
    if (!is_first && !(outlook.peer_marks.is_voter() && outlook.book.HasMoved(seat))) continue;
    if (!next.has_value()) next = Following(outlook.epoch);
    for (Seat& each : next->seats) {
      if (each.endpoint == called) each.endpoint = kNoAddress + each.name;
      if (each.id == seat.id) each.endpoint = called;
    }
  }
  return next;
}

// Keeps the names up to date by which a member's machine is known.
absl::optional<Epoch> Naming(const Outlook& outlook) {
  absl::optional<Epoch> next;
  for (size_t index = 0; outlook.epoch.has_lineage() && index < outlook.epoch.seats.size();
       ++index) {
    const Seat& seat = outlook.epoch.seats[index];
    const PeerMarks::Peer* const peer = outlook.peer_marks.Find(seat.node_id);
    if (peer == nullptr || !outlook.peer_marks.IsInEpoch(*peer)) continue;
    const NodeSummary& node = *outlook.peer_marks.members().Find(seat.node_id)->summary;
    if (node.machine == seat.machine || node.actor != peer->heartbeat.actor) continue;
    if (!next.has_value()) next = Following(outlook.epoch);
    next->seats[index].machine = node.machine;
  }
  return next;
}

absl::StatusOr<Epoch> Seated(Candidate candidate, const Outlook& outlook) {
  SLIP_RETURN_IF_ERROR(CheckApplicant(candidate, outlook));
  if (const Seat* const seat = FindInheritance(candidate, outlook)) {
    // Machines behind one router have one address.
    if (outlook.epoch.Named(candidate.endpoint) != nullptr) candidate.endpoint = seat->endpoint;
    return Replaced(outlook.epoch, *seat, candidate);
  }
  return Added(outlook.epoch, candidate,
               candidate.progress.wants_no_vote ? MemberRole::kNonVoter : MemberRole::kJoining);
}

absl::optional<Epoch> Addition(const Outlook& outlook) {
  std::vector<Candidate> candidates;
  for (const Candidate& applicant : outlook.applicants) {
    if (!outlook.epoch.HasExpelled(applicant.summary.node_id)) candidates.push_back(applicant);
  }
  const std::set<NodeId> wanted = Wanted(outlook, &EpochProgress::wants_added);
  for (const auto& [endpoint, candidate] : outlook.outsiders) {
    if (wanted.contains(candidate.summary.node_id)) candidates.push_back(candidate);
  }
  for (const Candidate& candidate : candidates) {
    if (outlook.epoch.SeatOf(candidate.summary.node_id) != nullptr) continue;
    if (absl::StatusOr<Epoch> next = Seated(candidate, outlook); next.ok()) return *std::move(next);
  }
  return absl::nullopt;
}

absl::optional<Epoch> Removal(const Outlook& outlook) {
  const Epoch& epoch = outlook.epoch;
  std::set<SeatId> unwanted = Unwanted(outlook);
  // A list that exchanges one voter for another must not cost a copy meanwhile.
  const bool is_filling =
      std::any_of(epoch.seats.begin(), epoch.seats.end(), [&](const Seat& seat) {
        return seat.role == MemberRole::kJoining && !unwanted.contains(seat.id);
      });
  if (is_filling) {
    for (const SeatId voter : epoch.Voters()) unwanted.erase(voter);
  }
  if (unwanted.empty()) return absl::nullopt;
  return Removed(epoch, unwanted, outlook.Reachable());
}

}  // namespace

std::set<NodeId> Outlook::Ready() const {
  std::set<NodeId> ready;
  if (own.progress.is_ready) ready.insert(own.summary.node_id);
  for (const auto& [node_id, peer] : peer_marks.present()) {
    if (peer_marks.IsInEpoch(peer) && Believed(peer_marks, peer).is_ready) ready.insert(node_id);
  }
  return ready;
}

std::set<NodeId> Outlook::Reachable() const {
  std::set<NodeId> reachable = {own.summary.node_id};
  for (const auto& [node_id, peer] : peer_marks.present()) reachable.insert(node_id);
  return reachable;
}

absl::optional<Candidate> Outlook::Holder(const Seat& seat) const {
  if (seat.node_id == own.summary.node_id) return own;
  for (const Member& member : peer_marks.members().all()) {
    if (member.seat != seat.id) continue;
    // A copy of a member may run at another member's address, and must not count twice.
    if (member.is_self && epoch.SeatOf(own.summary.node_id) == nullptr) return own;
    const PeerMarks::Peer* const peer = peer_marks.Find(member);
    if (peer == nullptr || !peer_marks.IsInEpoch(*peer)) break;
    Candidate holder{member.endpoint, *member.summary, peer->heartbeat.progress};
    holder.summary.actor = peer->heartbeat.actor;
    return holder;
  }
  return absl::nullopt;
}

Settled SettledOf(const Outlook& outlook) {
  // A node that is being added may yet have to merge, by the rules without a lineage.
  const bool may_merge = outlook.epoch.number != 0 && outlook.Ready() != outlook.Reachable();
  return may_merge ? Settled::kNo : Settled::kYes;
}

const Seat* FindInheritance(const Candidate& applicant, const Outlook& outlook) {
  if (applicant.progress.was_member) return nullptr;
  const Seat* found = nullptr;
  for (const Seat& seat : outlook.epoch.seats) {
    // A default name has the host's name in it, which many machines may share.
    const bool is_same = seat.machine == applicant.summary.machine &&
                         (!seat.machine.node.empty() || (seat.endpoint == applicant.endpoint &&
                                                         seat.name == applicant.summary.name));
    if (is_same && std::exchange(found, &seat) != nullptr) return nullptr;
  }
  const bool is_free = found != nullptr && !outlook.Reachable().contains(found->node_id) &&
                       !outlook.peer_marks.IsSeen(found->node_id) &&
                       (found->role == MemberRole::kNonVoter) == applicant.progress.wants_no_vote;
  return is_free ? found : nullptr;
}

absl::Status CheckHeir(const Candidate& heir, const Seat& seat, const Outlook& outlook) {
  if (seat.role == MemberRole::kVoter && heir.progress.wants_no_vote &&
      heir.summary.name != seat.name && seat.machine.node.empty()) {
    return absl::FailedPreconditionError(absl::StrCat("the non-voter ", heir.summary.name,
                                                      " has the address of the voter ", seat.name,
                                                      "; give it another one"));
  }
  // Where nobody is ready, nobody can judge a floor.
  return outlook.Ready().empty() ? absl::OkStatus() : CheckCandidate(heir, outlook.own);
}

absl::Status CheckApplicant(const Candidate& applicant, const Outlook& outlook) {
  SLIP_RETURN_IF_ERROR(CheckCandidate(applicant, outlook.own));
  const std::string& endpoint = applicant.endpoint;
  if (IsOfOtherCluster(applicant.progress, outlook.own.progress)) {
    return absl::FailedPreconditionError(
        absl::StrCat("the node ", applicant.summary.name,
                     " is a non-voter of another cluster, as after a restore of the voters; to "
                     "take it back with its writes, run `slipctl member add ",
                     endpoint, " --non-voter`"));
  }
  // The applicant may well be that member with a new directory, and only cut off for now. A second
  // seat would leave a voter behind that never answers.
  const Seat* const there = outlook.epoch.Named(endpoint);
  if (there == nullptr || !MayBeSameMachine(applicant.summary.machine, there->machine) ||
      (there->role == MemberRole::kNonVoter && applicant.progress.wants_no_vote) ||
      FindInheritance(applicant, outlook) != nullptr) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "a node asks to join with the address of ", there->name, ", ", endpoint,
      ", but does not answer there; if it is another machine, give it another --listen"));
}

absl::optional<Epoch> DueEpoch(const Outlook& outlook, uint64_t cluster_id) {
  if (outlook.epoch.number == 0) return Founding(outlook, cluster_id);
  // A node that is not ready leaves all to those that are.
  const std::set<NodeId> ready = outlook.Ready();
  if (!outlook.own.progress.is_ready) return ready.empty() ? Admission(outlook) : absl::nullopt;
  for (const auto step :
       {Election, Admission, Promotion, Upgrade, Addressing, Naming, Addition, Removal}) {
    absl::optional<Epoch> next = step(outlook);
    if (next.has_value() && CheckVoters(outlook.epoch, *next, ready).ok()) return next;
  }
  return absl::nullopt;
}

size_t RankOf(const Outlook& outlook) {
  // Clients wait, and all nodes have sent their calls here.
  if (outlook.wants_to_lead) return 0;
  const std::set<NodeId> ready = outlook.Ready();
  const std::set<NodeId> rivals = ready.empty() ? outlook.Reachable() : ready;
  // Voters come first, as they reach all other voters.
  const auto order = [&outlook](NodeId node_id) {
    const Seat* const seat = outlook.epoch.SeatOf(node_id);
    return std::pair(seat == nullptr || seat->role != MemberRole::kVoter, node_id);
  };
  return std::count_if(rivals.begin(), rivals.end(), [&](NodeId rival) {
    return order(rival) < order(outlook.own.summary.node_id);
  });
}

}  // namespace slipstream::gossip
