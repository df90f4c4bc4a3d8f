#include "node/replica/own_conditions.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "gossip/marks/told_conditions.h"

namespace slipstream::node {
namespace {

using ConditionKind = gossip::Condition::Kind;

constexpr absl::Duration kCallDelayMax = absl::Seconds(3);

// Whether the node has had all that each of its peers had. The members of a new cluster know that
// before they vote.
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

// Says how far the node has come.
void AddDebt(ReplicaStore& store, const ClusterView& view, absl::Time now,
             std::vector<gossip::Condition>& conditions) {
  if (!store.ledger().votes() && !HasBeenLevelWithAll(view))
    conditions.push_back({ConditionKind::kRecovering});
  const ReadSources& sources = view.read_sources;
  const bool expects_help = view.debt == gossip::DebtKind::kUnknown || sources.can_vouch ||
                            sources.are_expected || sources.is_founding;
  if (view.is_blank && !expects_help) conditions.push_back({ConditionKind::kBlank});
  if (!IsBehind(view.debt) || store.floors().is_stale()) return;
  for (const MemberState& member : view.members) {
    const uint64_t count = CountKeysBehind(member, store.tree().leaf_count(), now);
    if (count <= kBehindKeysMax) continue;
    return conditions.push_back(
        {ConditionKind::kFarBehind, absl::StrCat(count, " keys from ", member.endpoint)});
  }
  conditions.push_back({ConditionKind::kCatchingUp,
                        sources.peers.empty()
                            ? "it has yet to hear what its peers have"
                            : absl::StrCat("it lacks writes of ", sources.peers[0].endpoint)});
}

}  // namespace

std::vector<gossip::Condition> OwnConditions(ReplicaStore& store, const ClusterView& view,
                                             absl::Time now) {
  std::vector<gossip::Condition> conditions = ConditionsOf(store.disk().state());
  if (const absl::Status error = store.disk().error(); !error.ok())
    conditions.push_back({ConditionKind::kDiskErrors, std::string(error.message())});
  if (const uint64_t count = store.clock_trust().lost().count; count != 0)
    conditions.push_back({ConditionKind::kLostValues, absl::StrCat(count)});
  if (store.disk().troubles().is_disk_nearly_full)
    conditions.push_back({ConditionKind::kDiskNearlyFull});
  if (!store.engine().status().ok()) conditions.push_back({ConditionKind::kEngineFailed});
  if (store.is_damaged()) conditions.push_back({ConditionKind::kDamagedKeys});
  if (store.lacks_records())
    conditions.push_back({ConditionKind::kLostRecords, store.loss().InWords()});
  if (store.floors().is_stale()) conditions.push_back({ConditionKind::kStale});
  // A node that has yet to be added has no such condition, as a rollout that would add it waits
  // for its readiness.
  if (!view.removal.ok())
    conditions.push_back({ConditionKind::kRemoved, std::string(view.removal.message())});
  if (!view.awaited.empty()) conditions.push_back({ConditionKind::kArriving, view.awaited});
  AddDebt(store, view, now, conditions);
  return conditions;
}

gossip::Duties ReliefOf(ReplicaStore& store, const ClusterView& view) {
  if (!store.disk().hangs()) return view.relieved;
  // Its protocol may wait for the disk, and the view then stays as it happened to be. Sound peers
  // go on calling.
  const absl::Duration age_max = 2 * view.gossip_cycle + kCallDelayMax;
  if (store.disk().silence() > age_max) return {};
  if (store.disk().view_age() <= age_max) return view.relieved;
  return {gossip::Duty::kRead, gossip::Duty::kTakePinnedClients};
}

gossip::Condition CertificateEnd(absl::Time end, absl::Time now) {
  return {ConditionKind::kCertificateEnds,
          absl::StrCat(end > now ? "ends on " : "has ended on ",
                       absl::FormatTime("%Y-%m-%d", end, absl::UTCTimeZone()))};
}

}  // namespace slipstream::node
