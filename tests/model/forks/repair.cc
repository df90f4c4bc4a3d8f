#include "tests/model/forks/repair.h"

#include <algorithm>

#include "tests/model/forks/cluster.h"
#include "tests/model/forks/floor.h"
#include "tests/model/forks/property.h"
#include "tests/model/forks/scenario.h"
#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

namespace {

bool MayRepair(const Cluster& cluster, Host host, Host peer) {
  const Node& node = cluster.nodes[host];
  const Node& theirs = cluster.nodes[peer];
  if (!ShareScope(cluster, host, peer) || !HasSeat(cluster, host)) return false;
  if (IsStale(theirs) || theirs.is_merging) return false;
  if ((IsStale(node) || node.is_merging) && node.floor != theirs.floor) return false;
  const bool is_disputed =
      theirs.floor > std::max(node.stable, node.floor) || node.floor > theirs.stable;
  if (is_disputed && !cluster.Has(Flaw::kRecordsFromDisputedPeer)) return false;
  const Epoch& epoch = cluster.EpochOf(host);
  return epoch.seats[peer].node_id == theirs.node_id ||
         cluster.epochs[epoch.parent].seats[peer].node_id == theirs.node_id;
}

// Writes again what the full repair from `peer` would discard.
void Merge(Cluster& cluster, Host host, Host peer) {
  Node& node = cluster.nodes[host];
  for (int key = 0; key < kKeyCount; ++key) {
    Record& record = node.records[key];
    const bool is_newer = record.version > cluster.nodes[peer].records[key].version;
    if (is_newer && !record.is_tombstone && record.version <= node.floor)
      record.version = cluster.Draw();
  }
  node.is_merging = false;
  OnMerged(cluster, host);
}

}  // namespace

void Write(Cluster& cluster, Host host, int key, Value value) {
  Node& node = cluster.nodes[host];
  const HostSet takers = (ReadyAround(cluster, host) & Members(cluster.EpochOf(host))).set(host);
  const bool can_write =
      node.epoch == 0 ? !node.expects_cluster
                      : IsReady(cluster, host) && IsMajority(takers, Voters(cluster.EpochOf(host)));
  if (!can_write) return;
  const int now = cluster.Draw();
  const Record record{.version = now,
                      .is_tombstone = value == Value::kTombstone,
                      .written_at = now,
                      .is_foreign = cluster.tip == 0 ? host != 0 : !IsPresent(cluster, node.epoch)};
  node.has_written = true;
  for (const Host taker : kHosts) {
    if (takers[taker]) cluster.nodes[taker].records[key] = record;
  }
  if (!record.is_foreign) cluster.acknowledged[key] = record;
}

bool Repair(Cluster& cluster, Host host, Host peer) {
  if (!MayRepair(cluster, host, peer)) return false;
  Node& node = cluster.nodes[host];
  const Node& theirs = cluster.nodes[peer];
  if (node.is_merging) Merge(cluster, host, peer);
  for (int key = 0; key < kKeyCount; ++key) {
    Record& own = node.records[key];
    const Record& other = theirs.records[key];
    if (IsStale(node) && own.version <= node.floor && own.version > other.version) {
      OnDiscard(cluster, host, key);
      own = other;
    } else if (own.version < other.version &&
               (other.version > node.floor || node.floor == theirs.floor)) {
      OnTake(cluster, host, key, other);
      own = other;
    }
  }
  // No rule keeps a node from the stable mark of an unnoticed copy whose floor it believes.
  const bool is_misled = cluster.scenario.copies >= Copies::kUnnoticed && theirs.has_lost &&
                         theirs.floor <= std::max(node.stable, node.floor) &&
                         theirs.stable > node.stable;
  if (is_misled) node.has_lost = true;
  node.stable = std::max(node.stable, theirs.stable);
  return true;
}

void Transfer(Cluster& cluster, Host host) {
  Node& node = cluster.nodes[host];
  if (!IsAdmitted(cluster, host) || IsReady(cluster, host) || IsStale(node) || node.is_merging)
    return;
  const Epoch& epoch = cluster.EpochOf(host);
  const HostSet earlier = Voters(cluster.epochs[epoch.parent]);
  const HostSet read =
      Those([&](Host peer) { return peer == host || Repair(cluster, host, peer); });
  const HostSet were_ready = Those([&](Host peer) {
    const Node& theirs = cluster.nodes[peer];
    return theirs.is_sound && cluster.epochs[theirs.ready_in].number + 1 >= epoch.number;
  });
  const bool has_enough = (read & ReadyAround(cluster, host)).any() ||
                          IsMajority(read & were_ready, earlier) || (earlier & ~read).none();
  if (!has_enough) return;
  if (!node.is_sound && IsPresent(cluster, node.epoch) && (read & Intact(cluster)).any())
    node.has_lost = false;
  node.is_sound = true;
  node.ready_in = node.epoch;
}

bool Stabilize(Cluster& cluster, Host host) {
  const HostSet members = Members(cluster.EpochOf(host));
  if (!IsReady(cluster, host) || (members & ~ReadyAround(cluster, host)).any()) return false;
  for (const Host peer : kHosts) {
    if (members[peer] && !Repair(cluster, host, peer)) return false;
  }
  for (const Host peer : kHosts) {
    if (members[peer] && !Repair(cluster, peer, host)) return false;
  }
  const bool is_present = IsPresent(cluster, cluster.nodes[host].epoch);
  const int now = cluster.Draw();
  for (const Host peer : kHosts) {
    if (!members[peer]) continue;
    Node& node = cluster.nodes[peer];
    node.stable = now;
    if (!is_present && !node.is_pristine) node.has_lost = true;
  }
  // A merged value that all members have is as good as acknowledged. A merge promises no delete.
  for (int key = 0; key < kKeyCount; ++key) {
    const Record& record = cluster.nodes[host].records[key];
    if (is_present && record.version > cluster.acknowledged[key].version) {
      cluster.acknowledged[key] = record.is_tombstone ? Record() : record;
    }
  }
  return true;
}

void Collect(Cluster& cluster, Host host) {
  Node& node = cluster.nodes[host];
  // The clock of an empty store has never moved.
  if (node.is_pristine && !node.has_written) return;
  const HostSet mergers =
      Those([&](Host peer) { return cluster.EpochOf(host).seats[peer].may_merge; });
  if (mergers.any() && !cluster.Has(Flaw::kFloorRisesDuringMerge)) return;
  if (Stabilize(cluster, host)) CollectUpTo(node, node.stable);
}

}  // namespace slipstream::model::forks
