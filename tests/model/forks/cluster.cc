#include "tests/model/forks/cluster.h"

#include "tests/model/forks/scenario.h"
#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

HostSet Members(const Epoch& epoch) {
  return Those([&](Host host) { return epoch.seats[host].role != Role::kNone; });
}

HostSet Voters(const Epoch& epoch) {
  return Those([&](Host host) { return epoch.seats[host].role == Role::kVoter; });
}

bool HasSeat(const Cluster& cluster, Host host) {
  return cluster.SeatOf(host).node_id == cluster.nodes[host].node_id;
}

bool IsOnlyMember(const Cluster& cluster, Host host) {
  return HasSeat(cluster, host) && Members(cluster.EpochOf(host)).count() == 1;
}

bool HasRunAlone(const Cluster& cluster, Host host) {
  const Node& node = cluster.nodes[host];
  return node.is_pristine &&
         (node.epoch == 0 ? !node.expects_cluster : IsOnlyMember(cluster, host));
}

bool IsAdmitted(const Cluster& cluster, Host host) {
  const Node& node = cluster.nodes[host];
  return HasSeat(cluster, host) && (node.is_sound || cluster.SeatOf(host).actor == node.actor);
}

bool IsReady(const Cluster& cluster, Host host) {
  const Node& node = cluster.nodes[host];
  return node.is_sound && node.ready_in == node.epoch && !IsStale(node) && HasSeat(cluster, host);
}

bool AreLinked(const Cluster& cluster, Host host, Host peer) {
  return cluster.cut_off[host] == cluster.cut_off[peer];
}

bool ShareScope(const Cluster& cluster, Host host, Host peer) {
  const Epoch& own = cluster.EpochOf(host);
  const Epoch& theirs = cluster.EpochOf(peer);
  return own.number != 0 && own.number == theirs.number && own.cluster_id == theirs.cluster_id &&
         (own.tag == theirs.tag || cluster.Has(Flaw::kScopeWithoutTag)) &&
         AreLinked(cluster, host, peer);
}

HostSet ReadyAround(const Cluster& cluster, Host host) {
  return Those(
      [&](Host peer) { return ShareScope(cluster, host, peer) && IsReady(cluster, peer); });
}

}  // namespace slipstream::model::forks
