#include "tests/model/members/record.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "base/check.h"
#include "tests/model/members/cluster.h"
#include "tests/model/members/flaw.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {
namespace {

bool IsAtQuorum(const Cluster& cluster, const Node& node, const Write& write) {
  HostSet covering;
  for (Host peer = 0; peer < kHostsMax; ++peer) {
    const Standing& standing = node.heard[peer];
    if (standing.epoch != node.epoch.number && !cluster.Breaks(Flaw::kLevelMixesEpochs)) continue;
    covering[peer] = standing.votes && standing.marks[write.actor] >= write.hlc;
  }
  return IsMajority(covering, Voters(node.epoch));
}

}  // namespace

WriteId Sign(Cluster& cluster, Host host, Write write) {
  Node& node = cluster.nodes[host];
  const WriteId id = cluster.writes.size();
  SLIP_CHECK(id < kWritesMax);
  node.last_hlc = std::max(node.last_hlc + 1, cluster.WallClock(host));
  write.hlc = node.last_hlc;
  write.actor = node.actor;
  write.is_stray = !node.is_settled;
  cluster.writes.push_back(write);
  cluster.Trace("n%d writes w%d at %d: a %s of key %d%s", host, id, write.hlc,
                write.deletes ? "delete" : "put", write.key,
                write.expiry != 0 ? " that expires" : "");
  Store(cluster, host, {.id = id});
  node.marks[node.actor] = write.hlc;
  for (Host to = 0; to < kHostsMax; ++to) {
    if (to == host || !node.epoch.Has(host) || !node.epoch.Has(to)) continue;
    cluster.messages.push_back(
        {.to = to, .epoch = node.epoch.number, .id = id, .after = node.last_own_hlc});
  }
  node.last_own_hlc = write.hlc;
  // Until it is ready, a node may sign below the stable marks of others, whose floor then keeps the
  // write from the members that lack it.
  if (cluster.IsReady(host) || cluster.Breaks(Flaw::kWaitOfUnreadyWriter)) node.waits.push_back(id);
  return id;
}

void Store(Cluster& cluster, Host host, const Record& record) {
  Node& node = cluster.nodes[host];
  node.log.push_back(record);
  node.entries[cluster.writes[record.id].key] = record;
  node.held[record.id] = true;
}

void Take(Cluster& cluster, Host host, WriteId id) {
  const bool is_late_copy = cluster.writes[id].hlc <= cluster.nodes[host].floor;
  if (!is_late_copy || cluster.Breaks(Flaw::kLateCopyTaken)) Fill(cluster, host, id);
}

void Fill(Cluster& cluster, Host host, WriteId id) {
  Node& node = cluster.nodes[host];
  if (!cluster.Yields(node, id)) return;
  cluster.Trace("  n%d takes w%d", host, id);
  node.last_hlc = std::max(node.last_hlc, cluster.writes[id].hlc);
  Store(cluster, host, {.id = id});
}

void ReceivePush(Cluster& cluster, const Message& push) {
  Node& node = cluster.nodes[push.to];
  if (push.epoch != node.epoch.number && !cluster.Breaks(Flaw::kPushOfOtherEpoch)) return;
  cluster.Trace("n%d gets the push of w%d", push.to, push.id);
  Take(cluster, push.to, push.id);
  const Write& write = cluster.writes[push.id];
  Hlc& mark = node.marks[write.actor];
  if (push.after <= std::max(mark, node.floor)) mark = std::max(mark, write.hlc);
}

void EndWaits(Cluster& cluster, Host host) {
  Node& node = cluster.nodes[host];
  node.heard[host] = cluster.StandingOf(host);
  std::erase_if(node.waits, [&](WriteId id) {
    Write& write = cluster.writes[id];
    // The answer is WRITE_UNTRACEABLE: a mark may have passed a write that was refused as late.
    if (write.hlc <= node.floor) return true;
    if (!IsAtQuorum(cluster, node, write)) return false;
    cluster.Trace("n%d acknowledges w%d", host, id);
    write.acknowledged_in = node.epoch.number;
    return true;
  });
}

void Collect(Cluster& cluster, Host host, int key) {
  Node& node = cluster.nodes[host];
  if (cluster.IsStale(host)) return;
  for (Hlc& mark : node.marks) {
    if (mark <= node.floor) mark = 0;
  }
  Record& entry = node.entries[key];
  if (!cluster.IsCollectable(node, entry)) return;
  cluster.Trace("n%d collects w%d", host, entry.id);
  if (!entry.is_discarded) cluster.writes[entry.id].is_collected = true;
  entry = {};
}

void Compact(Cluster& cluster, Host host, size_t segment_index) {
  Node& node = cluster.nodes[host];
  SLIP_CHECK(segment_index < node.log.size());
  const auto segment = node.log.begin() + segment_index;
  const Record record = *segment;
  const Record& entry = node.entries[cluster.writes[record.id].key];
  const bool is_current = entry == record && std::count(segment, node.log.end(), record) == 1;
  // Reading the log may have made an older tombstone the entry, which shadows less.
  const bool is_absent = entry.id == 0 || (cluster.IsCollectable(node, entry) &&
                                           cluster.IsOlder(entry.id, record.id) &&
                                           !cluster.Breaks(Flaw::kOlderTombstoneSuffices));
  const bool may_shadow = is_absent && cluster.IsCollectable(node, record) && segment_index != 0 &&
                          !cluster.Breaks(Flaw::kTombstoneLeavesEarly);
  node.log.erase(segment);
  if (is_current || may_shadow) {
    node.log.push_back(record);
  } else {
    cluster.Trace("n%d compacts w%d away", host, record.id);
  }
}

}  // namespace slipstream::model::members
