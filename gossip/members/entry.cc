#include "gossip/members/entry.h"

#include <algorithm>
#include <set>

#include "gossip/contact.h"

namespace slipstream::gossip {
namespace {

// Whether `heard` was sent to the hearer as to a member that has lost its directory.
bool IsCalledAsHeir(const Epoch& heard, Delivery delivery, const Hearer& hearer) {
  return delivery == Delivery::kOffered &&
         std::any_of(heard.seats.begin(), heard.seats.end(), [&hearer](const Seat& seat) {
           return MayBeSameMachine(hearer.machine, seat.machine);
         });
}

// For a directory that has never had a peer, or has no epoch.
Entry FromOutside(const Epoch& heard, Delivery delivery, const Hearer& hearer) {
  const Seat* const seat = heard.SeatOf(hearer.node_id);
  const bool is_heir = IsCalledAsHeir(heard, delivery, hearer);
  if (seat == nullptr && delivery == Delivery::kOffered && !is_heir) return Entry::kNone;
  if (hearer.past != Past::kAlone)
    return hearer.past == Past::kNew ? Entry::kMerge : Entry::kAsOldDisk;
  if (seat == nullptr) return is_heir ? Entry::kStartOver : Entry::kNone;
  // Any other seat shows that the directory has taken the place of one with the cluster's data.
  const bool may_merge = heard.has_lineage() ? seat->may_merge : seat->role != MemberRole::kVoter;
  return may_merge ? Entry::kMerge : Entry::kStartOver;
}

// `heard` follows from the hearer's epoch. A node that is still merging when its seat no longer may
// is a copy from the time of its join.
Entry Onward(const Epoch& heard, const Hearer& hearer) {
  const auto may_merge = [&hearer](const Epoch& epoch) {
    const Seat* const seat = epoch.SeatOf(hearer.node_id);
    return seat != nullptr && seat->may_merge;
  };
  return hearer.is_merging && may_merge(hearer.present) && !may_merge(heard) ? Entry::kStartOver
                                                                             : Entry::kFollow;
}

// `heard` has gone on from the hearer's cluster without a majority.
Entry AfterForce(const Epoch& heard, const Hearer& hearer) {
  const Seat* const seat = heard.SeatOf(hearer.node_id);
  // An old copy has not known the present seats. A non-voter has no other voters to stay with.
  const bool knew_seats =
      heard.tag == hearer.present.tag ||
      std::any_of(heard.ancestors.begin(), heard.ancestors.end(),
                  [&hearer](const Ancestor& each) { return each.tag == hearer.present.tag; });
  const Seat* const before = hearer.present.SeatOf(hearer.node_id);
  if (!knew_seats && before != nullptr && before->role == MemberRole::kVoter) return Entry::kNone;
  if (seat != nullptr) {
    return hearer.present.Find(seat->id) != nullptr ? Onward(heard, hearer) : Entry::kAsOldDisk;
  }
  // Non-voters that were cut off, and have gone on by themselves, stop nobody.
  const std::set<SeatId> voters = hearer.present.Voters();
  const bool has_voter = std::any_of(voters.begin(), voters.end(),
                                     [&heard](SeatId id) { return heard.Find(id) != nullptr; });
  return has_voter ? Entry::kAsOldDisk : Entry::kNone;
}

// `heard` has the id of the cluster in which the hearer has the only seat. No epoch follows there
// without the hearer's vote, so the hearer is an old copy unless `heard` is of its past.
Entry OfOnlyMember(const Epoch& heard, const Hearer& hearer) {
  if (hearer.past == Past::kAmongOthers) {
    const bool is_later = heard.number > hearer.present.number && Descends(heard, hearer.present);
    return is_later ? Entry::kStartOver : Entry::kNone;
  }
  if (heard.IsOnlyOf(hearer.node_id)) return Entry::kNone;
  return hearer.past == Past::kAlone ? Entry::kStartOver : Entry::kMerge;
}

}  // namespace

Entry JudgeEntry(const Epoch& heard, Delivery delivery, const Hearer& hearer) {
  const Epoch& present = hearer.present;
  if (heard.number == 0) return Entry::kNone;
  if (present.number == 0) {
    return heard.cluster_id == hearer.accepted.cluster_id ? Entry::kFound
                                                          : FromOutside(heard, delivery, hearer);
  }
  if (delivery == Delivery::kMade || heard == hearer.accepted) return Entry::kFollow;
  const bool is_forced = heard.forced_from == present.cluster_id;
  const bool is_related = is_forced || heard.cluster_id == present.cluster_id;
  if (is_related && present.IsOnlyOf(hearer.node_id)) return OfOnlyMember(heard, hearer);
  if (is_forced) return AfterForce(heard, hearer);
  if (is_related) {
    return heard.number > present.number && Descends(heard, present) ? Onward(heard, hearer)
                                                                     : Entry::kNone;
  }
  if (heard.cluster_id == present.forced_from) return Entry::kNone;
  if (hearer.past != Past::kAmongOthers) return FromOutside(heard, delivery, hearer);

  // An operator has added a non-voter that has outlived its voters. Its old seat may merge too, and
  // other survivors may offer it that epoch. So it stays where it reaches a voter.
  if (hearer.reaches_voter) return Entry::kNone;
  const Seat* const seat = heard.SeatOf(hearer.node_id);
  const Seat* const before = present.SeatOf(hearer.node_id);
  const bool was_settled =
      before != nullptr && before->role == MemberRole::kNonVoter && !before->may_merge;
  const bool is_adopted = seat != nullptr && seat->may_merge && (was_settled || hearer.is_stranded);
  return is_adopted ? Entry::kMerge : Entry::kNone;
}

}  // namespace slipstream::gossip
