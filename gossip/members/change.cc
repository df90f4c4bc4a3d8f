#include "gossip/members/change.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "gossip/contact.h"
#include "gossip/marks/heartbeat.h"
#include "gossip/members/epoch.h"
#include "gossip/node_check.h"
#include "gossip/node_summary.h"

namespace slipstream::gossip {
namespace {

// The ids of the seats that an epoch makes begin at its number times this.
constexpr SeatId kSeatIdsPerEpoch = 2 * kSeatsMax;

constexpr absl::string_view kStartOverAdvice =
    "; run `slipctl member start-over` on it, which sets its data aside";

template <typename Element>
void AppendBounded(Element element, size_t count_max, std::vector<Element>& list) {
  if (list.size() == count_max) list.erase(list.begin());
  list.push_back(element);
}

SeatId NewSeatId(const Epoch& next) {
  SeatId id = next.number * kSeatIdsPerEpoch;
  while (next.Find(id) != nullptr) ++id;
  return id;
}

// Nodes on one machine, or of one image, often have one name.
std::string FreeName(const Epoch& epoch, absl::string_view wanted) {
  const std::string stem = wanted.empty() ? "node" : std::string(wanted);
  std::string name = stem;
  for (int number = 2; epoch.Named(name) != nullptr; ++number)
    name = absl::StrCat(stem, "-", number);
  return name;
}

void AddSeat(const Candidate& candidate, MemberRole role, Epoch& next) {
  const std::string name = FreeName(next, candidate.summary.name);
  // Machines behind different routers may well have one address.
  const bool has_address = !candidate.endpoint.empty() && next.Named(candidate.endpoint) == nullptr;
  next.seats.push_back({.id = NewSeatId(next),
                        .name = name,
                        .endpoint = has_address ? candidate.endpoint : kNoAddress + name,
                        .node_id = candidate.summary.node_id,
                        .actor = candidate.summary.actor,
                        .role = role,
                        .machine = candidate.summary.machine,
                        .may_merge = candidate.progress.brings_keys && next.number > 1});
}

absl::Status Refuse(const Candidate& candidate, absl::string_view why) {
  return absl::FailedPreconditionError(absl::StrCat("the node at ", candidate.endpoint, " ", why));
}

}  // namespace

absl::Status CheckCandidate(const Candidate& candidate, const Candidate& own) {
  SLIP_RETURN_IF_ERROR(CheckCluster(candidate.summary.cluster_name, own.summary.cluster_name));
  // With a peer it would take no writes.
  if (own.progress.is_alone && own.progress.troubles.has_future_versions) {
    return Refuse(candidate,
                  "must wait, as the only member has writes that are dated in the future. To grow "
                  "sooner, export its keys, and import them into a new cluster");
  }
  const EpochProgress& theirs = candidate.progress;
  // A node alone founds its first epoch with a lineage.
  const bool has_lineage = own.progress.tag != 0 || own.progress.epoch == 0;
  if (has_lineage && theirs.brings_keys) return absl::OkStatus();
  if (IsOfOtherCluster(theirs, own.progress)) {
    if (has_lineage && theirs.wants_no_vote) {
      return Refuse(
          candidate,
          absl::StrCat(
              "has been in another cluster. If the voters of that one are lost, give it --join "
              "with a voter of this one, "
              "and add it again: it then keeps its writes. Otherwise it cannot bring its data",
              kStartOverAdvice));
    }
    return Refuse(candidate, absl::StrCat("has been in another cluster", kStartOverAdvice));
  }
  if (theirs.floor.hlc > own.progress.floor.hlc) {
    return Refuse(candidate,
                  absl::StrCat("has forgotten deletes up to a later time than this cluster",
                               kStartOverAdvice));
  }
  return absl::OkStatus();
}

bool IsOfOtherCluster(const EpochProgress& theirs, const EpochProgress& own) {
  return theirs.epoch != 0 && theirs.cluster_id != own.cluster_id && !theirs.is_alone;
}

bool Yields(const EpochProgress& own, const EpochProgress& theirs) {
  if (!own.is_alone) return false;
  if (!theirs.is_alone) return true;
  return std::tie(own.floor.hlc, own.cluster_id) < std::tie(theirs.floor.hlc, theirs.cluster_id);
}

Epoch Founded(uint64_t cluster_id, absl::Span<const Candidate> founders) {
  Epoch first{.cluster_id = cluster_id, .number = 1};
  for (const Candidate& founder : founders) {
    AddSeat(founder, MemberRole::kVoter, first);
  }
  // Each of them has counted for a level up to now.
  first.earlier = first.seats;
  for (size_t index = 0; index < founders.size(); ++index) {
    if (founders[index].progress.wants_no_vote) first.seats[index].role = MemberRole::kNonVoter;
  }
  return first;
}

Epoch Following(const Epoch& present) {
  Epoch next{.cluster_id = present.cluster_id,
             .number = present.number + 1,
             .seats = present.seats,
             .forced_from = present.forced_from,
             .tag = present.tag,
             .ancestors = present.ancestors,
             .expelled = present.expelled,
             .terms = present.terms};
  for (const Seat& seat : present.seats) {
    if (seat.role == MemberRole::kVoter) next.earlier.push_back(seat);
  }
  if (present.LeaderSeat() != nullptr) next.leader = present.leader;
  return next;
}

Epoch Elected(const Epoch& present, const NodeSummary& leader) {
  Epoch next = Following(present);
  next.leader = {.term = next.number, .node_id = leader.node_id, .actor = leader.actor};
  if (!next.has_lineage()) return next;
  AppendBounded({.leader = next.leader, .admitted = next.SeatOf(leader.node_id)->actor}, kTermsMax,
                next.terms);
  return next;
}

absl::StatusOr<Epoch> Added(const Epoch& present, const Candidate& candidate, MemberRole role) {
  Epoch next = Following(present);
  for (Seat& seat : next.seats) {
    if (seat.node_id != candidate.summary.node_id) continue;
    if (seat.role != MemberRole::kVoter || role != MemberRole::kJoining) seat.role = role;
    // A stranded non-voter may have gone back to its dead cluster since it was first added.
    if (seat.role == MemberRole::kNonVoter && candidate.progress.brings_keys &&
        IsOfOtherCluster(candidate.progress, {.cluster_id = present.cluster_id}))
      seat.may_merge = true;
    return next;
  }
  if (next.seats.size() == kSeatsMax) {
    return absl::FailedPreconditionError(
        absl::StrCat("the cluster has ", kSeatsMax, " members, and can have no more"));
  }
  AddSeat(candidate, role, next);
  return next;
}

Epoch Removed(const Epoch& present, const std::set<SeatId>& seats,
              const std::set<NodeId>& reachable) {
  Epoch next = Following(present);
  for (const Seat& seat : present.seats) {
    const bool has_writes_to_give =
        seat.role != MemberRole::kVoter && reachable.contains(seat.node_id);
    if (seats.contains(seat.id) && has_writes_to_give) next.earlier.push_back(seat);
  }
  std::erase_if(next.seats, [&seats](const Seat& seat) { return seats.contains(seat.id); });
  return next;
}

Epoch Expelled(const Epoch& present, Epoch next) {
  for (const Seat& seat : present.seats) {
    if (next.SeatOf(seat.node_id) == nullptr)
      AppendBounded(seat.node_id, kExpelledMax, next.expelled);
  }
  return next;
}

void Admit(const NodeSummary& node, Seat& seat) {
  if (node.node_id != seat.node_id) {
    seat.machine = node.machine;
    seat.may_merge = false;
  }
  seat.node_id = node.node_id;
  seat.actor = node.actor;
}

absl::StatusOr<Epoch> Replaced(const Epoch& present, const Seat& seat, const Candidate& candidate) {
  for (const Seat* const other :
       {present.SeatOf(candidate.summary.node_id), present.Named(candidate.endpoint)}) {
    if (other == nullptr || other->id == seat.id) continue;
    return Refuse(candidate, absl::StrCat("is the member ", other->name, " already"));
  }
  Epoch next = Following(present);
  Seat successor = seat;
  Admit(candidate.summary, successor);
  if (candidate.endpoint != seat.endpoint) {
    // Members forget with the old id under which other address they have called it.
    successor.id = NewSeatId(next);
    successor.endpoint = candidate.endpoint;
  }
  std::replace(next.seats.begin(), next.seats.end(), seat, successor);
  if (successor.node_id == seat.node_id) {
    std::replace(next.earlier.begin(), next.earlier.end(), seat, successor);
  }
  return next;
}

Epoch Forced(Epoch next, uint64_t cluster_id) {
  next.forced_from = std::exchange(next.cluster_id, cluster_id);
  next.is_forced = true;
  next.leader = {};
  next.terms.clear();
  next.earlier = Following(next).earlier;
  return next;
}

Epoch Tagged(const Epoch& present, Epoch next, uint64_t tag, Settled settled) {
  // Another proposer has made it, and a voter has accepted it.
  if (next.tag != present.tag) return next;
  const bool has_changed = present.number != 0 && next.seats != present.seats;
  if (present.has_lineage() ? has_changed : !has_changed && settled == Settled::kYes) {
    next.tag = tag;
    if (present.number != 0)
      AppendBounded({present.tag, present.number}, kAncestorsMax, next.ancestors);
  }
  std::erase_if(next.expelled, [&next](NodeId node_id) { return next.SeatOf(node_id) != nullptr; });
  if (next.has_lineage()) return next;
  // What the shorter format lacks must be gone on this node too.
  return UnpackEpoch(PackEpoch(next)).value_or(next);
}

absl::Status CheckVoters(const Epoch& present, const Epoch& next, const std::set<NodeId>& ready) {
  const std::set<SeatId> voters = next.Voters();
  if (voters.empty()) return absl::FailedPreconditionError("the cluster would have no voter");
  std::vector<absl::string_view> missing;
  for (const Seat& seat : next.seats) {
    if (seat.role == MemberRole::kVoter && !ready.contains(seat.node_id))
      missing.push_back(seat.name);
  }
  if (voters == present.Voters() || 2 * missing.size() < voters.size()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "no majority of the ", voters.size(),
      " voters would be ready after the change; not ready: ", absl::StrJoin(missing, ", ")));
}

}  // namespace slipstream::gossip
