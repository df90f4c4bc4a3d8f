#include "tests/model/members/repair.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "tests/model/members/cluster.h"
#include "tests/model/members/flaw.h"
#include "tests/model/members/floor.h"
#include "tests/model/members/gossip.h"
#include "tests/model/members/property.h"
#include "tests/model/members/record.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {
namespace {

using Kind = Repair::Kind;
using Step = Repair::Step;

// Returns whether `node` was ready in the epoch before `epoch`, or is in that one. Before the
// founding that holds for every node without doubt.
bool WasReady(const Cluster& cluster, const Node& node, const Epoch& epoch) {
  if (cluster.Breaks(Flaw::kFounderWithDoubtCounts) && epoch.number == 1) return true;
  return !node.has_doubt && node.transferred_in >= epoch.number - 1;
}

void EndStateTransfer(Cluster& cluster, Host host) {
  Node& node = cluster.nodes[host];
  if (node.transferred_in == node.epoch.number) return;
  if (!cluster.IsAdmitted(host) || cluster.IsStale(host)) return;
  cluster.Trace("n%d is ready in epoch %d", host, node.epoch.number);
  node.transferred_in = node.epoch.number;
  node.has_doubt = false;
  if (node.epoch.members[host] == cluster.latest().members[host]) node.is_settled = true;
}

// Returns whether the host is a voter, and has heard that all voters are stale.
bool Pools(const Cluster& cluster, Host host) {
  if (!cluster.IsStale(host) || cluster.Breaks(Flaw::kNoPooling)) return false;
  const Node& node = cluster.nodes[host];
  const HostSet voters = Voters(node.epoch);
  for (Host peer = 0; peer < kHostsMax; ++peer) {
    if (peer == host || !voters[peer]) continue;
    if (node.heard[peer].epoch != node.epoch.number || !node.heard[peer].is_stale) return false;
  }
  return voters[host];
}

// What a full repair and an audit ask of their peer.
bool CanCompare(const Cluster& cluster, Host peer, Hlc floor) {
  return !cluster.IsStale(peer) && cluster.nodes[peer].floor == floor;
}

std::optional<Kind> DueRepair(const Cluster& cluster, Link link) {
  const Node& node = cluster.nodes[link.host];
  if (!cluster.IsStale(link.host)) return Kind::kCatchUp;
  if (CanCompare(cluster, link.peer, node.floor)) return Kind::kFull;
  if (Pools(cluster, link.host)) return Kind::kPooling;
  return std::nullopt;
}

// Returns whether the repair may go on after the call of its present step.
bool IsAnswerGood(const Cluster& cluster, const Node& node, const Repair& repair) {
  const Node& peer = cluster.nodes[repair.peer];
  if (peer.actor != repair.standing.actor) return false;
  if (repair.kind == Kind::kPooling) return true;
  if (repair.kind == Kind::kFull) {
    return CanCompare(cluster, repair.peer, repair.floor) ||
           cluster.Breaks(Flaw::kFullRepairIgnoresPeer);
  }
  if (cluster.Breaks(repair.step == Step::kList ? Flaw::kPageTellsNoFloor
                                                : Flaw::kFetchTellsNoFloor)) {
    return true;
  }
  // Whatever the peer has collected, the node has had.
  return peer.floor <= node.stable_mark;
}

// Returns whether the node may still take what the repair has brought.
bool MayTake(const Cluster& cluster, Host host, const Repair& repair) {
  if (repair.kind != Kind::kCatchUp) {
    return cluster.nodes[host].floor == repair.floor || cluster.Breaks(Flaw::kFillOutlivesFloor);
  }
  // A stale node refuses as late copies the very records that it lacks.
  return !cluster.IsStale(host) || cluster.Breaks(Flaw::kCatchUpGoesOnWhenStale);
}

// Returns the write that `host` shows to a peer for `key`, or 0.
WriteId Show(Cluster& cluster, Host host, int key) {
  const Node& node = cluster.nodes[host];
  const Record& entry = node.entries[key];
  if (!node.is_settled) NoteStrays(cluster, host);
  if (!cluster.IsCollectable(node, entry)) return entry.id;
  if (!entry.is_discarded) cluster.writes[entry.id].is_collected = true;
  return 0;
}

void TakeKey(Cluster& cluster, Host host, const Repair& repair) {
  const Node& node = cluster.nodes[host];
  const WriteId own = node.entries[repair.key].id;
  if (repair.kind == Kind::kFull && cluster.writes[own].hlc <= repair.floor &&
      cluster.IsOlder(repair.listed, own) && !cluster.Breaks(Flaw::kFullRepairDiscardsNothing)) {
    cluster.Trace("  n%d discards w%d", host, own);
    Store(cluster, host, {.id = own, .is_discarded = true});
  }
  if (repair.fetched == 0) return;
  if (repair.kind == Kind::kCatchUp) {
    Take(cluster, host, repair.fetched);
  } else {
    Fill(cluster, host, repair.fetched);
  }
}

void EndRepair(Cluster& cluster, Host host, const Repair& repair) {
  Node& node = cluster.nodes[host];
  const Standing& standing = repair.standing;
  for (Actor actor = 0; actor < kActorsMax; ++actor) {
    node.marks[actor] = std::max(node.marks[actor], standing.marks[actor]);
  }
  const bool asks_late = cluster.Breaks(Flaw::kClosedAfterCatchUp) && repair.closed_timestamp != 0;
  node.progress.closed_timestamps[repair.peer] =
      asks_late ? cluster.nodes[repair.peer].last_hlc : repair.closed_timestamp;
  TakeStableMark(cluster, host, standing.stable_mark);

  node.progress.repaired_from.set(repair.peer);
  if (repair.was_ready) node.progress.repaired_from_ready.set(repair.peer);
  const bool is_from_ready = standing.is_ready && standing.epoch == node.epoch.number;
  if (cluster.Breaks(Flaw::kDoubtEndsInSameEpoch) && is_from_ready && cluster.IsNamed(host)) {
    node.has_doubt = false;
  }
  if (is_from_ready || (cluster.Breaks(Flaw::kTransferFromOne) && repair.was_ready)) {
    EndStateTransfer(cluster, host);
  }
}

void ReceiveAudited(Cluster& cluster, const Message& message) {
  const Node& node = cluster.nodes[message.to];
  if (message.epoch != node.epoch.number || message.auditor != node.actor) return;
  if (message.floor != node.floor && !cluster.Breaks(Flaw::kFillOutlivesFloor)) return;
  cluster.Trace("n%d gets w%d by an audit", message.to, message.id);
  CheckAudited(cluster, message);
  Fill(cluster, message.to, message.id);
}

}  // namespace

void BeginRepair(Cluster& cluster, Link link) {
  Node& node = cluster.nodes[link.host];
  const Node& peer = cluster.nodes[link.peer];
  if (node.progress.repair.has_value()) return;
  if (cluster.Breaks(Flaw::kTransferFromOlderEpoch)) {
    Hear(cluster, link);
  } else {
    Meet(cluster, link);
  }
  // A removed voter serves the state transfer, and nothing else.
  const bool is_transfer = cluster.IsAdmitted(link.host) &&
                           node.transferred_in != node.epoch.number &&
                           node.epoch.earlier_voters[link.peer];
  if (!node.epoch.Has(link.host) || !(node.epoch.Has(link.peer) || is_transfer)) return;
  const std::optional<Kind> kind = DueRepair(cluster, link);
  if (!kind.has_value()) return;

  const bool closes = cluster.Breaks(Flaw::kClosedBeforeTransfer) ? cluster.IsAdmitted(link.peer)
                                                                  : cluster.IsReady(link.peer);
  const Hlc last_hlc = cluster.Breaks(Flaw::kClosedNotAsked) ? node.last_hlc : peer.last_hlc;
  node.progress.repair = Repair{.kind = *kind,
                                .peer = link.peer,
                                .floor = node.floor,
                                .standing = cluster.StandingOf(link.peer),
                                .was_ready = WasReady(cluster, peer, node.epoch),
                                .closed_timestamp = closes ? last_hlc : 0};
  constexpr const char* kKindNames[] = {"a catch-up", "a full repair", "to pool"};
  cluster.Trace("n%d begins %s from n%d", link.host, kKindNames[static_cast<size_t>(*kind)],
                link.peer);
}

void StepRepair(Cluster& cluster, Host host) {
  Node& node = cluster.nodes[host];
  if (!node.progress.repair.has_value()) return;
  Repair& repair = *node.progress.repair;
  if (repair.step == Step::kTake ? !MayTake(cluster, host, repair)
                                 : !IsAnswerGood(cluster, node, repair)) {
    cluster.Trace("n%d gives up its repair", host);
    node.progress.repair.reset();
    return;
  }
  switch (repair.step) {
    case Step::kList:
      repair.listed = Show(cluster, repair.peer, repair.key);
      if (repair.kind == Kind::kCatchUp && cluster.Covers(node, repair.listed)) repair.listed = 0;
      repair.fetched = 0;
      repair.step = repair.listed == 0 ? Step::kTake : Step::kFetch;
      return;
    case Step::kFetch:
      repair.fetched = Show(cluster, repair.peer, repair.key);
      repair.step = Step::kTake;
      return;
    case Step::kTake:
      TakeKey(cluster, host, repair);
      repair.step = Step::kList;
      if (++repair.key < kKeyCount) return;
  }
  cluster.Trace("n%d ends its repair from n%d", host, repair.peer);
  if (repair.kind == Kind::kPooling) {
    node.progress.pooled_from.set(repair.peer);
  } else {
    EndRepair(cluster, host, repair);
  }
  node.progress.repair.reset();
  Review(cluster, host);
}

void FinishRepair(Cluster& cluster, Host host) {
  while (cluster.nodes[host].progress.repair.has_value()) StepRepair(cluster, host);
}

void RepairAtOnce(Cluster& cluster, Link link) {
  if (cluster.nodes[link.host].progress.repair.has_value()) return;
  BeginRepair(cluster, link);
  FinishRepair(cluster, link.host);
}

void Review(Cluster& cluster, Host host) {
  const Node& node = cluster.nodes[host];
  const HostSet pooled_from = HostSet(node.progress.pooled_from).set(host);
  if (Pools(cluster, host) && (Voters(node.epoch) & ~pooled_from).none()) {
    TakeStableMark(cluster, host, node.floor);
  }
  Answers answers{.ready = node.progress.repaired_from_ready,
                  .others = node.progress.repaired_from};
  answers.ready[host] = WasReady(cluster, node, node.epoch);
  answers.others[host] = true;
  if (answers.AreEnoughOf(node.epoch.earlier_voters)) EndStateTransfer(cluster, host);
  ComputeStableMark(cluster, host);
}

void Audit(Cluster& cluster, Link link) {
  Meet(cluster, link);
  const Node& node = cluster.nodes[link.host];
  if (!node.epoch.Has(link.host) || !node.epoch.Has(link.peer)) return;
  const bool compares = !cluster.IsStale(link.host) && CanCompare(cluster, link.peer, node.floor) &&
                        node.horizon == cluster.nodes[link.peer].horizon;
  if (!compares && !cluster.Breaks(Flaw::kAuditWhileStale)) return;
  for (int key = 0; key < kKeyCount; ++key) {
    const WriteId id = Show(cluster, link.peer, key);
    if (id == 0 || !cluster.Yields(node, id)) continue;
    cluster.messages.push_back({.to = link.host,
                                .epoch = node.epoch.number,
                                .id = id,
                                .auditor = node.actor,
                                .floor = node.floor});
  }
}

void Deliver(Cluster& cluster, const Message& message) {
  if (message.auditor == 0) {
    ReceivePush(cluster, message);
  } else {
    ReceiveAudited(cluster, message);
  }
}

}  // namespace slipstream::model::members
