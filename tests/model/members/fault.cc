#include "tests/model/members/fault.h"

#include <cstddef>
#include <optional>

#include "base/check.h"
#include "tests/model/members/cluster.h"
#include "tests/model/members/flaw.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {
namespace {

bool MayLose(const Cluster& cluster, Host host) {
  const Epoch& epoch = cluster.latest();
  if (!cluster.Bears(Voters(epoch), host)) return false;
  return epoch.number == 0 || IsChangeComplete(cluster) ||
         cluster.Bears(epoch.earlier_voters, host);
}

void RestartWithDoubt(Cluster& cluster, Host host) {
  Node& node = cluster.nodes[host];
  node.marks = {};
  node.has_doubt = true;
  node.transferred_in = 0;
  node.is_settled = false;
  node.held.reset();
  // The list of `--peers` is no part of the directory.
  if (cluster.latest().number == 0) node.epoch = cluster.latest();
  Restart(cluster, host);
  ReadLog(cluster, host);
}

void Damage(Cluster& cluster, Host host, size_t segment) {
  Node& node = cluster.nodes[host];
  cluster.Trace("n%d is damaged", host);
  if (!node.log.empty()) node.log.erase(node.log.begin() + segment % node.log.size());
  if (!cluster.Breaks(Flaw::kStableMarkSurvivesDamage)) node.stable_mark = 0;
}

}  // namespace

void Start(Cluster& cluster, Size size) {
  cluster.host_count = size.host_count;
  Epoch peers;
  for (Host host = 0; host < size.host_count; ++host) {
    Node& node = cluster.nodes[host];
    node.node_id = ++cluster.node_id_count;
    node.actor = ++cluster.actor_count;
    if (host >= size.founder_count) continue;
    peers.members[host] = {
        .role = Role::kVoter, .node_id = node.node_id, .admitted_actor = node.actor};
    node.has_doubt = false;
    node.is_settled = true;
  }
  for (Host host = 0; host < size.founder_count; ++host) cluster.nodes[host].epoch = peers;
  cluster.chosen = {peers};
}

void Restart(Cluster& cluster, Host host) {
  Process& process = cluster.nodes[host];
  process = {.actor = ++cluster.actor_count};
  SLIP_CHECK(process.actor < kActorsMax);
  cluster.Trace("n%d restarts as actor %d", host, process.actor);
}

void ReadLog(Cluster& cluster, Host host) {
  Node& node = cluster.nodes[host];
  node.entries = {};
  for (const Record& record : node.log) {
    Record& entry = node.entries[cluster.writes[record.id].key];
    if (record.id == entry.id || cluster.Yields(node, record.id)) entry = record;
  }
}

void CopyDirectory(Cluster& cluster, Host host) {
  cluster.Trace("n%d is copied", host);
  cluster.copies[host] = cluster.nodes[host];
}

void TakeSnapshot(Cluster& cluster, Host host) {
  if (cluster.IsStale(host) && !cluster.Breaks(Flaw::kSnapshotOfStaleNode)) return;
  const Node& node = cluster.nodes[host];
  cluster.Trace("n%d takes a snapshot", host);
  cluster.snapshots[host] = Directory{.log = node.log,
                                      .last_hlc = node.last_hlc,
                                      .stable_mark = node.floor,
                                      .floor = node.floor,
                                      .horizon = node.horizon};
}

void Lose(Cluster& cluster, Host host, const Loss& loss) {
  if (!MayLose(cluster, host)) return;
  Directory& directory = cluster.nodes[host];
  switch (loss.kind) {
    case Loss::Kind::kWipe:
      cluster.Trace("n%d is wiped", host);
      directory = {.node_id = ++cluster.node_id_count};
      break;
    case Loss::Kind::kOldCopy:
      if (!cluster.copies[host].has_value()) return;
      cluster.Trace("n%d is rolled back to its copy", host);
      directory = *cluster.copies[host];
      break;
    case Loss::Kind::kSnapshot:
      if (!cluster.snapshots[loss.snapshot_of].has_value()) return;
      cluster.Trace("n%d is restored from the snapshot of n%d", host, loss.snapshot_of);
      directory = *cluster.snapshots[loss.snapshot_of];
      directory.node_id = ++cluster.node_id_count;
      break;
    case Loss::Kind::kDamage:
      Damage(cluster, host, loss.damaged_segment);
      break;
  }
  RestartWithDoubt(cluster, host);
}

void DamageAllVoters(Cluster& cluster, size_t damaged_segment) {
  cluster.has_lost_too_much = true;
  const HostSet voters = Voters(cluster.latest());
  for (Host host = 0; host < kHostsMax; ++host) {
    if (!voters[host]) continue;
    Damage(cluster, host, damaged_segment);
    RestartWithDoubt(cluster, host);
  }
}

bool IsChangeComplete(const Cluster& cluster) {
  HostSet ready;
  for (Host host = 0; host < kHostsMax; ++host) {
    ready[host] =
        cluster.IsReady(host) && cluster.nodes[host].epoch.number == cluster.latest().number;
  }
  return IsMajority(ready, Voters(cluster.latest()));
}

}  // namespace slipstream::model::members
