#include "gossip/members/order.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/contact.h"
#include "gossip/marks/level.h"
#include "gossip/members/address_book.h"
#include "gossip/members/change.h"
#include "gossip/members/epoch.h"
#include "gossip/members/steward.h"
#include "gossip/node_summary.h"
#include "gossip/peer_table.h"

namespace slipstream::gossip {
namespace {

absl::StatusOr<const Seat*> FindMember(const std::string& text, const Epoch& epoch,
                                       const AddressBook& book) {
  std::vector<absl::string_view> names;
  for (const Seat& seat : epoch.seats) {
    if (seat.name == text || seat.endpoint == text || book.EndpointOf(seat) == text) return &seat;
    names.push_back(seat.name);
  }
  return absl::NotFoundError(absl::StrCat("no member is called \"", absl::Utf8SafeCHexEscape(text),
                                          "\"; the members are ", absl::StrJoin(names, ", ")));
}

absl::StatusOr<Candidate> FindCandidate(const std::string& endpoint, const Outlook& outlook) {
  const Member* const member = outlook.peer_marks.members().At(endpoint);
  if (member == nullptr)
    return absl::UnavailableError(absl::StrCat(endpoint, " has not been called yet"));
  Candidate candidate = outlook.own;
  // A node behind NAT can only call.
  const auto applicant =
      std::find_if(outlook.applicants.begin(), outlook.applicants.end(),
                   [&endpoint](const Candidate& each) { return each.endpoint == endpoint; });
  if (const auto outsider = outlook.outsiders.find(endpoint); outsider != outlook.outsiders.end()) {
    candidate = outsider->second;
  } else if (applicant != outlook.applicants.end()) {
    candidate = *applicant;
  } else if (const PeerMarks::Peer* const peer = outlook.peer_marks.Find(*member)) {
    candidate = {.summary = *member->summary, .progress = peer->heartbeat.progress};
  } else if (!member->is_self) {
    return absl::UnavailableError(
        absl::StrCat("no node answers at ", endpoint, ": ", member->error.message()));
  }
  candidate.endpoint = endpoint;
  SLIP_RETURN_IF_ERROR(CheckCandidate(candidate, outlook.own));
  return candidate;
}

absl::StatusOr<Epoch> Placement(const Order& order, const Epoch& epoch, const Outlook& outlook) {
  const Seat* seat = nullptr;
  if (order.kind == Order::Kind::kReplace) {
    SLIP_ASSIGN_OR_RETURN(seat, FindMember(order.members.at(0), epoch, outlook.book));
  }
  SLIP_ASSIGN_OR_RETURN(Candidate candidate, FindCandidate(order.endpoint, outlook));
  const Seat* const there = FindMember(order.endpoint, epoch, outlook.book).value_or(nullptr);
  const bool is_heir = there != nullptr && there->node_id != candidate.summary.node_id &&
                       MayBeSameMachine(candidate.summary.machine, there->machine) &&
                       !IsOfOtherCluster(candidate.progress, outlook.own.progress);
  if (seat == nullptr && !is_heir) {
    // To add a member again promotes it, unless it is stranded in another cluster.
    const bool is_member = epoch.SeatOf(candidate.summary.node_id) != nullptr &&
                           !IsOfOtherCluster(candidate.progress, outlook.own.progress);
    const bool gets_vote = !order.wants_no_vote && (!candidate.progress.wants_no_vote || is_member);
    return Added(epoch, candidate, gets_vote ? MemberRole::kJoining : MemberRole::kNonVoter);
  }
  if (seat == nullptr) seat = there;
  if (seat != there) return Replaced(epoch, *seat, candidate);
  if (seat->node_id == candidate.summary.node_id) return Following(epoch);
  candidate.endpoint = seat->endpoint;
  return Replaced(epoch, *seat, candidate);
}

// Returns the keys of a new member that may be an old disk of this cluster.
uint64_t CountEndangered(const std::string& endpoint, const Outlook& outlook) {
  const auto found = outlook.outsiders.find(endpoint);
  if (found == outlook.outsiders.end() || outlook.own.progress.floor.hlc == 0) return 0;
  const Candidate& candidate = found->second;
  const bool is_safe = candidate.progress.is_alone || candidate.progress.brings_keys ||
                       candidate.progress.cluster_id == outlook.epoch.cluster_id;
  return is_safe ? 0 : candidate.summary.key_count;
}

// Returns the voters of `epoch` whose address does not answer.
std::vector<absl::string_view> Silent(const Epoch& epoch, const Outlook& outlook) {
  std::vector<absl::string_view> names;
  for (const Seat& seat : epoch.seats) {
    if (seat.role == MemberRole::kVoter && !outlook.Holder(seat).has_value())
      names.push_back(seat.name);
  }
  return names;
}

absl::Status CheckMajority(const Outlook& outlook) {
  const std::set<NodeId> ready = outlook.Ready();
  const std::set<SeatId> voters = outlook.epoch.Voters();
  const size_t count = std::count_if(voters.begin(), voters.end(), [&](SeatId id) {
    return ready.contains(outlook.epoch.Find(id)->node_id);
  });
  if (2 * count > voters.size()) return absl::OkStatus();
  std::string what = absl::StrCat("a change takes a majority of the ", voters.size(),
                                  " voters, and ", count, count == 1 ? " is" : " are", " ready");
  if (const std::vector<absl::string_view> silent = Silent(outlook.epoch, outlook);
      !silent.empty()) {
    absl::StrAppend(&what, "; start ", absl::StrJoin(silent, " or "),
                    ", or if they are lost for good, run `slipctl member remove ",
                    absl::StrJoin(silent, " "), " --force`");
  }
  return base::WithReason(absl::UnavailableError(what), kReasonLevelUnreachable);
}

absl::StatusOr<Epoch> Force(Epoch next, const Outlook& outlook, uint64_t cluster_id) {
  if (next.Voters().empty()) {
    // The survivors hold all keys, whatever their role was.
    for (Seat& seat : next.seats) {
      if (outlook.Holder(seat).has_value()) seat.role = MemberRole::kVoter;
    }
  }
  if (next.SeatOf(outlook.own.summary.node_id) == nullptr) {
    return absl::FailedPreconditionError("a forced change must be asked of a member that stays");
  }
  if (const std::vector<absl::string_view> silent = Silent(next, outlook); !silent.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("a forced change takes every voter that stays; start or also remove ",
                     absl::StrJoin(silent, ", ")));
  }
  for (Seat& seat : next.seats) {
    const absl::optional<Candidate> holder = outlook.Holder(seat);
    if (holder.has_value()) Admit(holder->summary, seat);
  }
  return Forced(std::move(next), cluster_id);
}

}  // namespace

absl::StatusOr<ChangePlan> Plan(const Order& order, const Outlook& outlook, uint64_t cluster_id) {
  const bool has_epoch = outlook.epoch.number != 0;
  ChangePlan plan{.before = has_epoch ? outlook.epoch : Founded(cluster_id, {outlook.own}),
                  .ready = has_epoch ? outlook.Ready() : outlook.Reachable()};
  if (order.kind == Order::Kind::kRemove) {
    std::set<SeatId> seats;
    for (const std::string& member : order.members) {
      // One that was removed may have died before the others had taken its writes over.
      const auto& earlier = plan.before.earlier;
      const bool has_left =
          plan.before.Named(member) == nullptr &&
          std::any_of(earlier.begin(), earlier.end(),
                      [&member](const Seat& seat) { return seat.name == member; });
      if (has_left && order.may_force) continue;
      SLIP_ASSIGN_OR_RETURN(const Seat* const seat, FindMember(member, plan.before, outlook.book));
      seats.insert(seat->id);
    }
    plan.after = Removed(plan.before, seats, outlook.Reachable());
  } else {
    SLIP_ASSIGN_OR_RETURN(plan.after, Placement(order, plan.before, outlook));
    plan.endangered_key_count = CountEndangered(order.endpoint, outlook);
  }
  plan.after = Expelled(plan.before, std::move(plan.after));
  const absl::Status majority = has_epoch ? CheckMajority(outlook) : absl::OkStatus();
  if (plan.after.seats == plan.before.seats && (majority.ok() || !order.may_force)) {
    plan.after = plan.before;
    return plan;
  }
  if (!majority.ok()) {
    if (!order.may_force) return majority;
    SLIP_ASSIGN_OR_RETURN(plan.after, Force(std::move(plan.after), outlook, cluster_id));
    return plan;
  }
  SLIP_RETURN_IF_ERROR(CheckVoters(plan.before, plan.after, plan.ready));
  return plan;
}

bool HasTakenEffect(const ChangePlan& plan, const Epoch& epoch) {
  if (plan.after.is_forced && epoch.cluster_id == plan.before.cluster_id) return false;
  for (const Seat& seat : plan.before.seats) {
    if (plan.after.Find(seat.id) == nullptr && epoch.Find(seat.id) != nullptr) return false;
  }
  for (const Seat& seat : plan.after.seats) {
    if (std::count(plan.before.seats.begin(), plan.before.seats.end(), seat) > 0) continue;
    const Seat* const present = epoch.SeatOf(seat.node_id);
    const auto is_non_voter = [](const Seat& each) { return each.role == MemberRole::kNonVoter; };
    if (present == nullptr || is_non_voter(*present) != is_non_voter(seat)) return false;
  }
  return true;
}

}  // namespace slipstream::gossip
