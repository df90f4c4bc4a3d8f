#include "tests/model/members/gossip.h"

#include "tests/model/members/cluster.h"
#include "tests/model/members/flaw.h"
#include "tests/model/members/floor.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {

void Enter(Cluster& cluster, Host host, const Epoch& epoch) {
  Node& node = cluster.nodes[host];
  if (epoch.number <= node.epoch.number) return;
  cluster.Trace("n%d enters epoch %d", host, epoch.number);
  node.epoch = epoch;
  node.promised_ballot = 0;
  node.accepted_ballot = 0;
  const auto closed_timestamps = node.progress.closed_timestamps;
  node.progress = {};
  if (cluster.Breaks(Flaw::kClosedOfOlderEpoch))
    node.progress.closed_timestamps = closed_timestamps;
  // Stable marks pass the writes of a removed node, and it may be added again.
  if (!epoch.Has(host) && !cluster.Breaks(Flaw::kWaitOutlivesRemoval)) node.waits.clear();
  if (cluster.Breaks(Flaw::kFoundersStartReady) && epoch.number == 1 && !node.has_doubt) {
    node.transferred_in = 1;
  }
}

void Hear(Cluster& cluster, Link link) {
  Enter(cluster, link.host, cluster.nodes[link.peer].epoch);
  cluster.nodes[link.host].heard[link.peer] = cluster.StandingOf(link.peer);
  AdoptFloor(cluster, link);
}

void Meet(Cluster& cluster, Link link) {
  Hear(cluster, link);
  Hear(cluster, {.host = link.peer, .peer = link.host});
  Hear(cluster, link);
}

}  // namespace slipstream::model::members
