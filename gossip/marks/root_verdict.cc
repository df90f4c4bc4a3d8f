#include "gossip/marks/root_verdict.h"

#include <vector>

#include "base/status_macros.h"
#include "gossip/marks/vote_check.h"
#include "gossip/node_check.h"

namespace slipstream::gossip {
namespace {

absl::Status CheckMember(const RootAnswer& peer, const NodeSummary& own,
                         absl::Span<const RootAnswer> peers) {
  SLIP_RETURN_IF_ERROR(peer.error);
  const NodeSummary& node = peer.summary;
  SLIP_RETURN_IF_ERROR(CheckCluster(node.cluster_name, own.cluster_name));
  SLIP_RETURN_IF_ERROR(CheckClusterId(node.cluster_id, own.cluster_id));
  if (node.node_id == own.node_id) return SharedIdError(peer.endpoint, node, "this node", own);
  for (const RootAnswer& other : peers) {
    if (!other.error.ok() || other.summary.node_id != node.node_id) continue;
    if (IsSameRun(other.summary, node)) continue;
    return SharedIdError(peer.endpoint, node, other.endpoint, other.summary);
  }
  return absl::OkStatus();
}

// Whether the marks of the two say why their roots differ, if they do.
bool MayBeTraffic(const RootAnswer& own, const RootAnswer& peer) {
  if (peer.heartbeat.needs_repair || own.heartbeat.needs_repair) return false;
  const bool hold_the_same = peer.heartbeat.heads == own.heartbeat.heads &&
                             peer.heartbeat.ahead.empty() && own.heartbeat.ahead.empty();
  return !hold_the_same || (!own.summary.settling && peer.summary.root == own.summary.root);
}

}  // namespace

RootVerdict JudgeRoots(const RootAnswer& own, absl::Span<const RootAnswer> peers) {
  RootVerdict verdict{.is_converged = !own.summary.settling, .is_traffic = true};
  std::vector<NamedHeartbeat> heartbeats = {{own.summary.name, own.heartbeat, own.role}};
  for (const RootAnswer& peer : peers) {
    const bool is_member = verdict.errors.emplace_back(CheckMember(peer, own.summary, peers)).ok();
    if (!is_member || peer.summary.settling || peer.summary.root != own.summary.root) {
      verdict.is_converged = false;
    }
    if (!is_member || !MayBeTraffic(own, peer)) verdict.is_traffic = false;
    if (peer.error.ok()) heartbeats.push_back({peer.summary.name, peer.heartbeat, peer.role});
  }
  if (verdict.is_converged) verdict.is_traffic = false;
  for (const NamedHeartbeat& each : heartbeats) {
    verdict.held.Add(each.heartbeat.heads);
    verdict.held.Add(each.heartbeat.ahead);
  }
  if (heartbeats.size() == peers.size() + 1) verdict.vote_problem = WhyNotAllCount(heartbeats);
  return verdict;
}

}  // namespace slipstream::gossip
