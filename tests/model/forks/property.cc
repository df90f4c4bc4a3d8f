#include "tests/model/forks/property.h"

#include <algorithm>

#include "tests/model/forks/cluster.h"
#include "tests/model/forks/scenario.h"
#include "tests/model/forks/state.h"

namespace slipstream::model::forks {

namespace {

bool TrulyDescends(const Cluster& cluster, EpochIndex later, EpochIndex earlier) {
  const Epoch& wanted = cluster.epochs[earlier];
  for (EpochIndex at = later; at != 0; at = cluster.epochs[at].parent) {
    if (cluster.epochs[at].true_tag == wanted.true_tag)
      return cluster.epochs[at].number >= wanted.number;
  }
  return false;
}

bool IsOfTrueLine(const Cluster& cluster, EpochIndex epoch) {
  return TrulyDescends(cluster, cluster.tip, epoch);
}

bool IsPromised(const Scenario& scenario, Violation violation) {
  if (violation == Violation::kEntersFork || violation == Violation::kDiscards) return true;
  // A copy that nobody notices, or whose fork has no tag, brings its records in like any member.
  return scenario.copies < Copies::kUnnoticed && scenario.tags == Tags::kAlways;
}

void Report(Cluster& cluster, Violation violation) {
  if (cluster.violation.has_value() || !IsPromised(cluster.scenario, violation)) return;
  if (IsMajority(Intact(cluster), Voters(cluster.epochs[cluster.tip])))
    cluster.violation = violation;
}

void Harm(Cluster& cluster, Host host, Violation violation) {
  if (Intact(cluster)[host]) Report(cluster, violation);
}

}  // namespace

bool IsPresent(const Cluster& cluster, EpochIndex epoch) {
  return epoch != 0 && cluster.epochs[epoch].true_tag == cluster.epochs[cluster.tip].true_tag;
}

HostSet Intact(const Cluster& cluster) {
  // An unnoticed copy can outvote the rest together with a voter that has missed an election.
  const bool may_lag = cluster.scenario.copies < Copies::kUnnoticed;
  return Those([&](Host host) {
    const Node& node = cluster.nodes[host];
    return !node.has_lost && IsPresent(cluster, node.ready_in) &&
           (may_lag || cluster.EpochOf(host).number == cluster.epochs[cluster.tip].number);
  });
}

void OnChosen(Cluster& cluster, EpochIndex epoch) {
  const Epoch& chosen = cluster.epochs[epoch];
  const Epoch& tip = cluster.epochs[cluster.tip];
  if (chosen.number > tip.number && TrulyDescends(cluster, epoch, cluster.tip)) {
    cluster.tip = epoch;
  } else if (chosen.cluster_id == tip.cluster_id) {
    ++cluster.coverage.fork_count;
  }
}

void OnEnter(Cluster& cluster, Host host, EpochIndex epoch) {
  const bool is_related =
      cluster.epochs[epoch].cluster_id == cluster.epochs[cluster.tip].cluster_id;
  if (!is_related || IsOfTrueLine(cluster, epoch)) return;
  Harm(cluster, host, Violation::kEntersFork);
  cluster.nodes[host].has_lost = true;
}

void OnStartOver(Cluster& cluster, Host host, EpochIndex heard) {
  ++cluster.coverage.start_over_count;
  Harm(cluster, host, Violation::kDiscards);
  const Node& node = cluster.nodes[host];
  const bool is_invited = cluster.epochs[heard].seats[host].invited == node.node_id;
  if (is_invited && IsPresent(cluster, heard) && !node.has_lost)
    Report(cluster, Violation::kNotMerged);
}

void OnMerged(Cluster& cluster, Host host) {
  ++cluster.coverage.merge_count;
  Node& node = cluster.nodes[host];
  if (cluster.SeatOf(host).invited != node.node_id || !IsOfTrueLine(cluster, node.epoch)) return;
  // The operator has asked for these keys, so they count as written when the seat was made.
  for (Record& record : node.records) {
    record.written_at = std::max(record.written_at, cluster.SeatOf(host).id);
    record.is_foreign = false;
  }
}

void OnTake(Cluster& cluster, Host host, int key, const Record& record) {
  const Record& last = cluster.acknowledged[key];
  const bool is_forgotten = last.is_tombstone && last.version <= cluster.nodes[host].floor;
  if (is_forgotten && !record.is_tombstone && record.written_at < last.version) {
    Harm(cluster, host, Violation::kDeletedKeyBack);
  }
  if (record.is_foreign) Harm(cluster, host, Violation::kForeignWriteWins);
}

void OnDiscard(Cluster& cluster, Host host, int key) {
  const Record& record = cluster.nodes[host].records[key];
  if (record.version == cluster.acknowledged[key].version)
    Harm(cluster, host, Violation::kDiscards);
}

void CheckRest(Cluster& cluster) {
  const HostSet members = Members(cluster.epochs[cluster.tip]);
  for (const Host host : kHosts) {
    const EpochIndex epoch = cluster.nodes[host].epoch;
    if (!members[host] || (epoch == cluster.tip && IsReady(cluster, host))) continue;
    if (epoch == 0 || HasRunAlone(cluster, host) || IsOfTrueLine(cluster, epoch))
      Report(cluster, Violation::kNoRest);
  }
}

}  // namespace slipstream::model::forks
