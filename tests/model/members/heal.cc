#include "tests/model/members/heal.h"

#include <cstddef>
#include <vector>

#include "tests/model/members/cluster.h"
#include "tests/model/members/epoch.h"
#include "tests/model/members/fault.h"
#include "tests/model/members/floor.h"
#include "tests/model/members/gossip.h"
#include "tests/model/members/property.h"
#include "tests/model/members/record.h"
#include "tests/model/members/repair.h"
#include "tests/model/members/state.h"

namespace slipstream::model::members {
namespace {

constexpr int kRoundsMax = 30;
// Above the rounds of all proposals before the heal.
constexpr int kFirstRound = 10;
// Longer than any time to live and any skew.
constexpr Hlc kPause = 20;

void HealOnce(Cluster& cluster, int round) {
  const bool is_change_complete = IsChangeComplete(cluster);
  for (Host host = 0; host < kHostsMax; ++host) {
    cluster.away[host] = is_change_complete && !cluster.latest().Has(host);
  }
  RepairAll(cluster);
  for (Host host = 0; host < cluster.host_count; ++host) {
    if (cluster.away[host] || !cluster.IsRecovering(host)) continue;
    ProposeToAll(cluster, host, {.whom = host, .round = kFirstRound + round});
  }
  const size_t first_audited = cluster.messages.size();
  for (const Link link : PresentLinks(cluster)) {
    Audit(cluster, link);
    for (; cluster.messages.size() > first_audited; cluster.messages.pop_back()) {
      Deliver(cluster, cluster.messages.back());
    }
  }
  for (Host host = 0; host < cluster.host_count; ++host) {
    Review(cluster, host);
    ComputeFloor(cluster, host);
    for (int key = 0; key < kKeyCount; ++key) Collect(cluster, host, key);
    for (size_t left = cluster.nodes[host].log.size(); left > 0; --left) Compact(cluster, host, 0);
  }
}

}  // namespace

std::vector<Link> PresentLinks(const Cluster& cluster, Host first) {
  std::vector<Link> links;
  links.reserve(kHostsMax * kHostsMax);
  for (int index = 0; index < cluster.host_count; ++index) {
    const Host host = (first + index) % cluster.host_count;
    for (Host peer = 0; peer < cluster.host_count; ++peer) {
      if (host != peer && !cluster.away[host] && !cluster.away[peer]) links.push_back({host, peer});
    }
  }
  return links;
}

void RepairAll(Cluster& cluster, Host first) {
  for (const Link link : PresentLinks(cluster, first)) RepairAtOnce(cluster, link);
}

void HearAll(Cluster& cluster) {
  for (const Link link : PresentLinks(cluster)) {
    Hear(cluster, link);
    EndWaits(cluster, link.host);
  }
}

void Heal(Cluster& cluster) {
  if (cluster.violation.has_value()) return;
  cluster.Trace("the heal begins");
  cluster.time += kPause;
  for (Host host = 0; host < cluster.host_count; ++host) {
    cluster.nodes[host].progress.repair.reset();
    // The only founder that had entered epoch 1 may have lost it.
    if (cluster.chosen[1].Has(host)) Enter(cluster, host, cluster.chosen[1]);
  }
  for (int round = 0; round < kRoundsMax; ++round) {
    HealOnce(cluster, round);
    CheckAlways(cluster);
    if (cluster.violation.has_value()) return;
    if (IsAtRest(cluster)) break;
  }
  CheckHealed(cluster);
}

}  // namespace slipstream::model::members
