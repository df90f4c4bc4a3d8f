#include "tests/model/members/property.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include "tests/model/members/cluster.h"
#include "tests/model/members/flaw.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {
namespace {

bool HasStray(const Cluster& cluster, int key) {
  return std::any_of(cluster.writes.begin(), cluster.writes.end(),
                     [key](const Write& write) { return write.key == key && write.is_stray; });
}

// Returns the writes for which the node has neither that version, nor a newer one, nor nothing for
// a good reason.
WriteSet Lacked(const Cluster& cluster, const Node& node) {
  WriteSet lacked;
  for (int key = 0; key < kKeyCount; ++key) {
    WriteId newest = node.entries[key].id;
    if (newest == 0 || cluster.IsCollectable(node, node.entries[key])) {
      newest = 0;
      for (WriteId id = 1; id < std::ssize(cluster.writes); ++id) {
        const Write& write = cluster.writes[id];
        if (write.key != key || write.is_lasting() || write.hlc > node.floor) continue;
        if (cluster.IsOlder(newest, id)) newest = id;
      }
    }
    for (WriteId id = 1; id < std::ssize(cluster.writes); ++id) {
      if (cluster.writes[id].key == key && cluster.IsOlder(newest, id)) lacked.set(id);
    }
  }
  return lacked;
}

void ReportLack(Cluster& cluster, Host host, WriteId id, Violation violation) {
  if (!cluster.violation.has_value() && !cluster.has_lost_too_much) {
    cluster.Trace("n%d lacks w%d", host, id);
  }
  cluster.Report(violation);
}

void CheckKept(Cluster& cluster, Host host, WriteId id) {
  const Write& write = cluster.writes[id];
  if (write.is_stray && !write.acknowledged_in.has_value()) return;
  ReportLack(cluster, host, id,
             write.is_lasting() ? Violation::kWriteLost : Violation::kDeletedKeyBack);
}

bool IsSettledMember(const Cluster& cluster, Host host) {
  return cluster.latest().Has(host) && cluster.nodes[host].is_settled;
}

// Checks that the hosts of `lacking` may all be without the write.
void CheckLacking(Cluster& cluster, WriteId id, HostSet lacking) {
  const Write& write = cluster.writes[id];
  bool is_held = false;
  for (Host host = 0; host < kHostsMax; ++host) {
    is_held |= IsSettledMember(cluster, host) && cluster.nodes[host].held[id];
  }
  for (Host host = 0; host < kHostsMax; ++host) {
    if (!lacking[host]) continue;
    const Node& node = cluster.nodes[host];
    if (IsSettledMember(cluster, host) && node.held[id]) CheckKept(cluster, host, id);
    if (write.acknowledged_in.has_value() && cluster.Votes(host)) {
      HostSet readers;
      for (Host peer = 0; peer < kHostsMax; ++peer) {
        readers[peer] = lacking[peer] && cluster.Votes(peer) &&
                        cluster.nodes[peer].epoch.number == node.epoch.number;
      }
      if (IsMajority(readers, Voters(node.epoch))) {
        ReportLack(cluster, host, id, Violation::kQuorumReadMissesWrite);
      }
    }
    if (!cluster.IsReady(host)) continue;
    if (is_held && !write.is_stray && write.hlc <= node.stable_mark && cluster.latest().Has(host)) {
      ReportLack(cluster, host, id, Violation::kFalseStableMark);
    }
    if (write.acknowledged_in.has_value() && *write.acknowledged_in < node.epoch.number) {
      ReportLack(cluster, host, id, Violation::kStateTransferMissesWrite);
    }
  }
}

bool KeepsOnlyLiveKeys(const Cluster& cluster, const Node& node) {
  size_t live_count = 0;
  for (const Record& entry : node.entries) {
    if (entry.id == 0) continue;
    if (entry.is_discarded || !cluster.writes[entry.id].is_lasting()) return false;
    ++live_count;
  }
  return node.log.size() == live_count && node.marks == Marks{};
}

}  // namespace

void CheckAlways(Cluster& cluster) {
  WriteSet lacked[kHostsMax];
  for (Host host = 0; host < cluster.host_count; ++host) {
    lacked[host] = Lacked(cluster, cluster.nodes[host]);
  }
  for (WriteId id = 1; id < std::ssize(cluster.writes); ++id) {
    HostSet lacking;
    for (Host host = 0; host < cluster.host_count; ++host) lacking[host] = lacked[host][id];
    if (lacking.any()) CheckLacking(cluster, id, lacking);
  }
}

bool IsAtRest(const Cluster& cluster) {
  const Node* first = nullptr;
  for (Host host = 0; host < kHostsMax; ++host) {
    if (!cluster.latest().Has(host)) continue;
    const Node& node = cluster.nodes[host];
    if (first == nullptr) first = &node;
    if (node.epoch != cluster.latest() || !cluster.IsReady(host)) return false;
    if (node.entries != first->entries || !KeepsOnlyLiveKeys(cluster, node)) return false;
  }
  return true;
}

void CheckHealed(Cluster& cluster) {
  if (!IsAtRest(cluster)) {
    cluster.Report(Violation::kNoRest);
    return;
  }
  WriteSet held;
  for (Host host = 0; host < kHostsMax; ++host) {
    if (cluster.latest().Has(host)) held |= cluster.nodes[host].held;
  }
  for (Host host = 0; host < kHostsMax; ++host) {
    if (!cluster.latest().Has(host)) continue;
    const WriteSet lacked = Lacked(cluster, cluster.nodes[host]);
    for (WriteId id = 1; id < std::ssize(cluster.writes); ++id) {
      const bool is_owed = held[id] || cluster.writes[id].acknowledged_in.has_value();
      if (is_owed && lacked[id]) CheckKept(cluster, host, id);
    }
  }
}

void CheckAudited(Cluster& cluster, const Message& message) {
  const Node& node = cluster.nodes[message.to];
  const bool is_fault = cluster.Covers(node, message.id) && cluster.Yields(node, message.id) &&
                        !cluster.IsCollectable(node, {.id = message.id});
  if (is_fault && !cluster.IsStale(message.to) &&
      !HasStray(cluster, cluster.writes[message.id].key)) {
    cluster.Report(Violation::kAuditFindsFault);
  }
}

void CheckWatcher(Cluster& cluster, Host host) {
  const Node& node = cluster.nodes[host];
  for (WriteId id = 1; id < std::ssize(cluster.writes); ++id) {
    const Write& write = cluster.writes[id];
    if (!write.deletes || !write.is_collected || write.hlc > node.floor) continue;
    const Record& entry = node.entries[write.key];
    const WriteId seen = cluster.watcher.seen[write.key];
    if ((entry.id == 0 || entry.is_discarded) && cluster.writes[seen].is_lasting() &&
        cluster.IsOlder(seen, id) && !HasStray(cluster, write.key)) {
      cluster.Report(Violation::kWatcherMissesDelete);
    }
  }
}

void NoteChosen(Cluster& cluster, const Epoch& epoch) {
  if (epoch.number <= cluster.latest().number) {
    if (epoch != cluster.chosen[epoch.number]) cluster.Report(Violation::kTwoEpochsOfOneNumber);
    return;
  }
  // The founding admits nobody anew: a founder without doubt stays what it was.
  for (Host host = 0; host < kHostsMax && epoch.number > 1; ++host) {
    const Actor actor = epoch.members[host].admitted_actor;
    if (!epoch.Has(host) || actor == cluster.latest().members[host].admitted_actor) continue;
    cluster.nodes[host].is_settled = false;
    cluster.nodes[host].held.reset();
    NoteStrays(cluster, host);
  }
  cluster.chosen.push_back(epoch);
  // The new voters were ready when it was proposed, but may have lost their data since.
  if (!cluster.Bears(Voters(epoch))) cluster.has_lost_too_much = true;
}

void NoteStrays(Cluster& cluster, Host host) {
  for (const Record& entry : cluster.nodes[host].entries) {
    Write& write = cluster.writes[entry.id];
    bool is_known = entry.id == 0 || write.acknowledged_in.has_value() || write.is_collected;
    for (Host other = 0; other < kHostsMax; ++other) {
      is_known |=
          other != host && IsSettledMember(cluster, other) && cluster.nodes[other].held[entry.id];
    }
    if (is_known || write.is_stray) continue;
    cluster.Trace("  w%d is a stray", entry.id);
    write.is_stray = true;
  }
}

}  // namespace slipstream::model::members
