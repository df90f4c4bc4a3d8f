#include "node/threads/backup_problem.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/error_reason.h"
#include "gossip/contact.h"
#include "node/backup/if_behind.h"
#include "node/replica/cluster_view.h"
#include "node/replica/replica_types.h"
#include "node/store/replica_store.h"

namespace slipstream::node {
namespace {

absl::Status Behind(absl::string_view why) {
  return base::WithReason(absl::UnavailableError(why), kReasonNodeBehind);
}

// Whether the node has had all that each of its peers had. The members of a new cluster, and those
// beside an earlier version, know that before they vote.
bool HasBeenLevelWithAll(const ClusterView& cluster) {
  return std::all_of(cluster.members.begin(), cluster.members.end(), [](const MemberState& member) {
    return member.self || !gossip::IsSeated(member.role) || member.last_agreed_at.has_value();
  });
}

// Returns about how many keys a node that has `key_count` must take from `peer`; 0 if the two were
// level a short time ago, as they are again and again under any load that they can bear.
uint64_t CountKeysBehind(const MemberState& peer, uint64_t key_count, absl::Time now) {
  if (peer.self || !peer.reachable || !peer.summary.has_value()) return 0;
  if (now - peer.last_agreed_at.value_or(absl::InfinitePast()) <= kBehindTimeMax) return 0;
  // Between two attempts at a catch-up there is no estimate.
  const uint64_t surplus = peer.summary->key_count - std::min(peer.summary->key_count, key_count);
  return std::max(peer.differing_key_count, surplus);
}

}  // namespace

absl::Status CheckFitForBackup(Replica& replica, absl::Time now) {
  if (replica.store().floors().is_stale()) return StaleError();
  const ClusterView cluster = replica.cluster();
  if (!cluster.removal.ok()) {
    return Behind("this node was removed from its cluster, and gets no writes any more");
  }
  const ClockTrust& clock = replica.store().clock_trust();
  if (clock.is_disputed() || clock.lost().count != 0) {
    return Behind(
        "this node may lack the values of keys that expire, as its clock is or was wrong; it "
        "fetches them once that is right");
  }
  if (!replica.store().ledger().votes() && !HasBeenLevelWithAll(cluster)) {
    return Behind(
        "this node is recovering: its data directory is new or may have lost writes, and it has "
        "yet to catch up with its peers");
  }
  // Otherwise it is the peer that lacks what differs.
  if (!cluster.heartbeat.is_catching_up && !cluster.heartbeat.needs_repair) return absl::OkStatus();
  for (const MemberState& member : cluster.members) {
    const uint64_t count = CountKeysBehind(member, replica.tree().leaf_count(), now);
    if (count <= kBehindKeysMax) continue;
    return Behind(absl::StrCat("this node is far behind: it has yet to take about ", count,
                               " keys from ", member.endpoint));
  }
  return absl::OkStatus();
}

}  // namespace slipstream::node
