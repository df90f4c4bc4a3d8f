#include "tests/model/forks/floor.h"

#include <algorithm>

#include "tests/model/forks/cluster.h"
#include "tests/model/forks/entry.h"
#include "tests/model/forks/scenario.h"
#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

namespace {

// Returns the floor of `peer`, or 0 if it may be from outside the epoch of `host`.
int FloorOf(const Cluster& cluster, Host host, Host peer) {
  const Node& theirs = cluster.nodes[peer];
  const Seat& seat = cluster.EpochOf(host).seats[peer];
  const bool is_heard = cluster.Has(Flaw::kFloorFromOtherScope) ? AreLinked(cluster, host, peer)
                                                                : ShareScope(cluster, host, peer);
  if (!is_heard || theirs.is_pristine || seat.node_id != theirs.node_id) return 0;
  return seat.may_merge && !cluster.Has(Flaw::kFloorFromMerger) ? 0 : theirs.floor;
}

bool IsOfMostOtherVoters(const Cluster& cluster, Host host, int floor) {
  const HostSet others = Voters(cluster.EpochOf(host)).reset(host);
  const HostSet witnesses =
      Those([&](Host peer) { return others[peer] && FloorOf(cluster, host, peer) >= floor; });
  if (cluster.Has(Flaw::kFloorFromHalf))
    return witnesses.any() && 2 * witnesses.count() >= others.count();
  return IsMajority(witnesses, others);
}

bool TakesOneWord(const Cluster& cluster, Host host, Host peer) {
  if (cluster.Has(Flaw::kFloorFromAnyMember)) return true;
  if (cluster.Has(Flaw::kFloorFromReadyMember) && IsReady(cluster, peer)) return true;
  const Node& node = cluster.nodes[host];
  return !node.is_sound || IsStale(node) || !HasSeat(cluster, host);
}

bool HasForeignFloor(const Cluster& cluster, Host host) {
  const HostSet ready = ReadyAround(cluster, host);
  const HostSet as_high =
      Those([&](Host peer) { return cluster.nodes[peer].floor >= cluster.nodes[host].floor; });
  return (ready & as_high).none() && IsMajority(ready, Voters(cluster.EpochOf(host)));
}

}  // namespace

void CollectUpTo(Node& node, int floor) {
  node.floor = std::max(node.floor, floor);
  for (Record& record : node.records) {
    if (record.is_tombstone && record.version <= node.floor) record = {};
  }
}

void HearFloor(Cluster& cluster, Host host, Host peer) {
  const int floor = FloorOf(cluster, host, peer);
  Node& node = cluster.nodes[host];
  if (floor <= node.stable || TakesOneWord(cluster, host, peer) ||
      IsOfMostOtherVoters(cluster, host, floor)) {
    CollectUpTo(node, floor);
  }
}

void ReviewForeignFloor(Cluster& cluster, Host host) {
  Node& node = cluster.nodes[host];
  const Seat& seat = cluster.SeatOf(host);
  const bool needs_repair =
      node.is_merging || (IsStale(node) && !cluster.Has(Flaw::kEmptyMergerKeepsFloor));
  const bool merges = needs_repair && seat.may_merge && IsAdmitted(cluster, host);
  const bool is_heir = seat.role != Role::kNone && !HasSeat(cluster, host);
  if ((!merges && !is_heir) || !HasForeignFloor(cluster, host)) return;
  if (merges && !cluster.Has(Flaw::kMergerKeepsFloor)) {
    node.floor = 0;
    node.actor = cluster.Draw();
  }
  if (is_heir && !cluster.Has(Flaw::kHeirKeepsFloor)) StartOver(cluster, host, node.epoch);
}

}  // namespace slipstream::model::forks
