#include "tests/model/members/floor.h"

#include <algorithm>

#include "tests/model/members/cluster.h"
#include "tests/model/members/flaw.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {
namespace {

// How long Flaw::kFloorByTimer waits.
constexpr Hlc kTimer = 10;

bool IsWaitedFor(const Cluster& cluster, const Epoch& epoch, Host host) {
  return epoch.Has(host) && !(cluster.Breaks(Flaw::kSilentMemberIgnored) && cluster.away[host]);
}

void RaiseFloor(Cluster& cluster, Host host, Hlc floor) {
  Node& node = cluster.nodes[host];
  if (floor <= node.floor) return;
  node.floor = floor;
  node.progress.pooled_from.reset();
  if (!cluster.Breaks(Flaw::kClockBelowFloor)) node.last_hlc = std::max(node.last_hlc, floor);
  if (cluster.Breaks(Flaw::kFloorGivesStableMark)) TakeStableMark(cluster, host, floor);
  cluster.Trace("n%d has the floor %d%s", host, floor,
                cluster.IsStale(host) ? ", and is stale" : "");
}

}  // namespace

void TakeStableMark(Cluster& cluster, Host host, Hlc stable_mark) {
  Node& node = cluster.nodes[host];
  stable_mark = std::min(stable_mark, node.last_hlc);
  if (stable_mark <= node.stable_mark) return;
  cluster.Trace("  n%d has the stable mark %d", host, stable_mark);
  node.stable_mark = stable_mark;
}

void ComputeStableMark(Cluster& cluster, Host host) {
  const Node& node = cluster.nodes[host];
  if (node.epoch.number == 0 || !cluster.IsReady(host)) return;
  Hlc least = node.last_hlc;
  for (Host peer = 0; peer < kHostsMax; ++peer) {
    if (peer == host || !IsWaitedFor(cluster, node.epoch, peer)) continue;
    least = std::min(least, node.progress.closed_timestamps[peer]);
  }
  TakeStableMark(cluster, host, least);
}

void ComputeFloor(Cluster& cluster, Host host) {
  Node& node = cluster.nodes[host];
  if (node.epoch.number == 0 || !cluster.IsReady(host)) return;
  if (cluster.Breaks(Flaw::kFloorByTimer)) {
    TakeStableMark(cluster, host, cluster.WallClock(host) - kTimer);
    RaiseFloor(cluster, host, node.stable_mark);
    return;
  }
  Hlc floor = node.stable_mark;
  Hlc horizon = cluster.WallClock(host);
  for (Host peer = 0; peer < kHostsMax; ++peer) {
    if (peer == host || !IsWaitedFor(cluster, node.epoch, peer)) continue;
    const Standing& standing = node.heard[peer];
    if (!standing.is_ready) return;
    floor = std::min(floor, standing.stable_mark);
    horizon = std::min(horizon, standing.horizon);
  }
  node.horizon = std::max(node.horizon, horizon);
  RaiseFloor(cluster, host, floor);
}

void AdoptFloor(Cluster& cluster, Link link) {
  // A recovering directory may be another cluster's, unless the epoch names it.
  const bool is_named =
      cluster.IsNamed(link.peer) && !cluster.Breaks(Flaw::kFloorOfRecoveringIgnored);
  if (cluster.IsRecovering(link.peer) && !is_named) return;
  Node& node = cluster.nodes[link.host];
  const Node& peer = cluster.nodes[link.peer];
  node.horizon = std::max(node.horizon, peer.horizon);
  RaiseFloor(cluster, link.host, peer.floor);
}

}  // namespace slipstream::model::members
