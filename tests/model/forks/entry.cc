#include "tests/model/forks/entry.h"

#include "tests/model/forks/cluster.h"
#include "tests/model/forks/property.h"
#include "tests/model/forks/scenario.h"
#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

namespace {

enum class Entry { kNone, kFollow, kMerge, kStartOver };

bool Descends(const Cluster& cluster, const Epoch& later, const Epoch& earlier) {
  for (const Epoch* at = &later; at->number != 0; at = &cluster.epochs[at->parent]) {
    if (at->tag != earlier.tag) continue;
    return at->number >= earlier.number || cluster.Has(Flaw::kAncestorsWithoutNumbers);
  }
  return false;
}

bool IsLater(const Cluster& cluster, const Epoch& heard, const Epoch& present) {
  return heard.number > present.number &&
         (Descends(cluster, heard, present) || cluster.Has(Flaw::kEntersAnyLaterEpoch));
}

bool MayMerge(const Cluster& cluster, Host host, const Epoch& heard) {
  const Seat& seat = heard.seats[host];
  if (cluster.Has(Flaw::kNeverMerges)) return false;
  if (seat.node_id != cluster.nodes[host].node_id && !cluster.Has(Flaw::kMergesIntoAnothersSeat))
    return false;
  if (cluster.Has(Flaw::kMergesAfterJoining)) return true;
  return heard.tag != 0 ? seat.may_merge : seat.role != Role::kVoter;
}

// Returns whether the node has yet to merge, and `heard` ends the right to that.
bool IsTooLateToMerge(const Cluster& cluster, Host host, const Epoch& heard) {
  const Node& node = cluster.nodes[host];
  const auto allows = [&node](const Seat& seat) {
    return seat.node_id == node.node_id && seat.may_merge;
  };
  return node.is_merging && allows(cluster.SeatOf(host)) && !allows(heard.seats[host]) &&
         !cluster.Has(Flaw::kGoesOnMerging);
}

Entry FromOutside(const Cluster& cluster, Host host, const Epoch& heard) {
  if (!Members(heard)[host]) return Entry::kNone;
  const bool brings_keys = HasRunAlone(cluster, host) && cluster.nodes[host].has_written;
  return !brings_keys || MayMerge(cluster, host, heard) ? Entry::kMerge : Entry::kStartOver;
}

// No epoch follows without the vote of the only member, so one that hears of any is an old copy.
Entry OfOnlyMember(const Cluster& cluster, Host host, const Epoch& heard) {
  const Node& node = cluster.nodes[host];
  const bool is_later = IsLater(cluster, heard, cluster.EpochOf(host));
  const Flaw follows = node.is_pristine ? Flaw::kLoneFounderFollows : Flaw::kOnlyMemberFollows;
  if (is_later && cluster.Has(follows)) return Entry::kFollow;
  if (!node.is_pristine) return is_later ? Entry::kStartOver : Entry::kNone;
  if (Members(heard).count() == 1 && heard.seats[host].node_id == node.node_id) return Entry::kNone;
  return node.has_written ? Entry::kStartOver : Entry::kMerge;
}

Entry JudgeEntry(const Cluster& cluster, Host host, Host peer) {
  const Node& node = cluster.nodes[host];
  const Epoch& present = cluster.EpochOf(host);
  const Epoch& heard = cluster.EpochOf(peer);
  if (heard.number == 0 || ShareScope(cluster, host, peer)) return Entry::kNone;
  if (HasRunAlone(cluster, peer) && !cluster.Has(Flaw::kEpochFromLoneNode)) return Entry::kNone;
  if (heard.cluster_id != present.cluster_id) {
    return node.is_pristine ? FromOutside(cluster, host, heard) : Entry::kNone;
  }
  if (IsOnlyMember(cluster, host)) return OfOnlyMember(cluster, host, heard);
  if (IsLater(cluster, heard, present)) {
    return IsTooLateToMerge(cluster, host, heard) ? Entry::kStartOver : Entry::kFollow;
  }
  const bool yields = cluster.Has(Flaw::kYieldsToReadyMajority) && Members(heard)[host] &&
                      !Descends(cluster, present, heard) &&
                      IsMajority(ReadyAround(cluster, peer), Voters(heard));
  return yields ? Entry::kStartOver : Entry::kNone;
}

}  // namespace

void HearEpoch(Cluster& cluster, Host host, Host peer) {
  const Entry entry = JudgeEntry(cluster, host, peer);
  const EpochIndex heard = cluster.nodes[peer].epoch;
  if (entry == Entry::kNone) return;
  if (entry == Entry::kStartOver) return StartOver(cluster, host, heard);
  Enter(cluster, host, heard);
  if (entry == Entry::kFollow) return;
  Node& node = cluster.nodes[host];
  node.is_merging = node.has_written;
  node.is_sound = false;
  node.stable = 0;
  node.ready_in = 0;
}

void Enter(Cluster& cluster, Host host, EpochIndex epoch) {
  OnEnter(cluster, host, epoch);
  Node& node = cluster.nodes[host];
  const int seat_id = cluster.SeatOf(host).id;
  node.epoch = epoch;
  if (!HasSeat(cluster, host)) return;
  // While the node had no seat, stable marks have risen without it.
  if (cluster.SeatOf(host).id != seat_id) node.is_sound = false;
  if (!IsOnlyMember(cluster, host)) node.is_pristine = false;
}

void StartOver(Cluster& cluster, Host host, EpochIndex heard) {
  OnStartOver(cluster, host, heard);
  cluster.nodes[host] = {.node_id = cluster.Draw(),
                         .actor = cluster.Draw(),
                         .expects_cluster = true,
                         .has_lost = true};
}

}  // namespace slipstream::model::forks
