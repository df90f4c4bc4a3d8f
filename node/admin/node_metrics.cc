#include "node/admin/node_metrics.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/duration_histogram.h"
#include "base/program_version.h"
#include "gossip/condition.h"
#include "gossip/contact.h"
#include "merkle/tree.h"
#include "node/calls/call_metrics.h"
#include "node/calls/method.h"
#include "node/edge/edge.h"
#include "node/edge/fleet.h"
#include "node/edge/hub_certificate.h"
#include "node/edge/mirror_status.h"
#include "node/edge/rollouts.h"
#include "node/redis/port/port.h"
#include "node/replica/cluster_view.h"
#include "node/replica/epoch_view.h"
#include "node/replica/replica.h"
#include "node/report/condition_board.h"
#include "node/report/epoch_status.h"
#include "node/report/redis_report.h"
#include "node/store/key_totals.h"
#include "node/threads/disk_space.h"
#include "node/threads/real_clock.h"
#include "node/tls/credentials.h"
#include "slipstream/v1/admin.pb.h"
#include "storage/engine.h"
#include "storage/engine_stats.h"

namespace slipstream::node {
namespace {

using Kind = gossip::Condition::Kind;

void AddStateMetrics(const WatchedNode& node, MetricsText& text) {
  Replica& replica = *node.serving->replica;
  text.BeginGauge("slipstream_build_info", "Always 1; the label names the program's version.");
  text.Add(1, {{"version", base::kProgramVersion}});
  const NodeConditions found = node.serving->conditions->Look();
  const auto has = [&found](Kind kind) { return found.own.Has(kind) ? 1 : 0; };
  text.AddGauge("slipstream_ready", "1 if /readyz says that the node is ready.",
                found.is_ready() ? 1 : 0);
  text.BeginGauge("slipstream_condition", "1 while the node has the condition that is named.");
  for (const gossip::ConditionTraits& row : gossip::ConditionTable())
    text.Add(has(row.kind), {{"kind", row.name}});
  text.AddGauge("slipstream_disk_full", "1 while there is no space for the log, or another file.",
                has(Kind::kDiskFull));
  text.AddGauge("slipstream_disk_stalled", "1 while the disk hangs or is very slow.",
                has(Kind::kDiskHangs) + has(Kind::kDiskSlow));
  text.AddGauge("slipstream_clock_error_seconds",
                "How far the clock is ahead of those of most members; negative: behind.",
                replica.clock().error());
  text.AddGauge("slipstream_last_backup_timestamp_seconds",
                "The moment of the last backup of this node, since 1970; 0: none since its start.",
                absl::FromUnixMillis(node.serving->snapshots->last_backup_at_ms()));
}

// Without certificates the families have no samples.
void AddCertificateMetrics(const TransportSecurity* security, MetricsText& text) {
  text.BeginGauge("slipstream_certificate_expiry_timestamp_seconds",
                  "When the node's certificate expires, or an authority's above it, since 1970.");
  if (security != nullptr) text.Add(security->credentials()->first_to_end().expires_at());
  text.BeginGauge("slipstream_certificate_valid",
                  "1 while the node's certificate counts: it has not ended, and is not revoked.");
  if (security != nullptr) text.Add(security->credentials()->CheckOwn(WallNow()).ok() ? 1 : 0);
  text.BeginGauge("slipstream_certificate_files_wrong",
                  "1 while something is wrong with the files in --tls-dir.");
  if (security != nullptr) text.Add(security->DirectoryProblem().empty() ? 0 : 1);
}

void AddKeyMetrics(Replica& replica, const storage::EngineStats& stats, MetricsText& text) {
  const KeyTotals keys = TotalsOf(replica.store(), stats);
  text.AddGauge("slipstream_keys", "Keys that a get finds.", keys.found_count());
  text.AddGauge("slipstream_expired_keys", "Keys that have expired, and are remembered.",
                keys.expired_count);
  text.AddGauge("slipstream_cold_keys", "Keys, expired ones too, that are looked up on disk.",
                keys.cold_count);
  text.AddGauge("slipstream_tombstones", "Deleted keys that are remembered in memory.",
                stats.tombstone_count);
  text.AddGauge("slipstream_damaged_keys", "Keys whose record is damaged and not healed yet.",
                stats.damaged_key_count);
  text.AddGauge("slipstream_lost_records",
                "Records that are lost, and neither healed nor accepted.",
                replica.store().loss().lost_record_count());
  text.AddGauge("slipstream_unread_pages", "Pages of those that the disk fails to read.",
                replica.store().loss().unread_page_count());
  const merkle::Tree::Progress tree = replica.tree().progress();
  text.AddGauge("slipstream_tree_buckets", "Buckets of the Merkle tree.", tree.bucket_count);
  text.AddGauge("slipstream_tree_dirty_buckets", "Buckets that are still to be hashed.",
                tree.dirty_bucket_count);
  text.AddCounter("slipstream_tree_differences_total",
                  "Buckets that the search for damage found to be wrong.",
                  replica.tree_difference_count());
}

void AddLogMetrics(const Serving& serving, const storage::EngineStats& stats, MetricsText& text) {
  const storage::Engine& engine = serving.replica->engine();
  text.AddGauge("slipstream_log_bytes", "Length of the log's segments.", stats.log_bytes);
  text.AddGauge("slipstream_log_dead_bytes", "What of full segments no key needs any more.",
                stats.dead_bytes);
  text.AddGauge("slipstream_log_expired_bytes", "What of full segments expired values take.",
                stats.expired_bytes);
  text.AddGauge("slipstream_log_replay_bytes", "What the next start will read of the log, about.",
                std::min(stats.replay_bytes, stats.log_bytes));
  const storage::Lsn durable = engine.durable_lsn();
  text.AddGauge("slipstream_log_unsynced_records", "Records that a crash would take back.",
                engine.appended_lsn() - durable);
  text.AddCounter("slipstream_log_appended_bytes_total", "Records appended, but for copies.",
                  stats.appended_bytes);
  text.AddCounter("slipstream_log_copied_bytes_total", "Records that compaction has copied.",
                  stats.copied_bytes);
  text.AddCounter("slipstream_value_raw_bytes_total", "Values written, before compression.",
                  stats.raw_value_bytes);
  text.AddCounter("slipstream_value_stored_bytes_total", "The same values as they were stored.",
                  stats.stored_value_bytes);
  const base::DurationHistogram& syncs = serving.commits->sync_durations();
  text.BeginHistogram("slipstream_log_sync_duration_seconds",
                      "Time to write what waited for the disk, and to sync it.");
  text.Add(syncs.Read(), syncs.bounds());
}

void AddBackgroundMetrics(const storage::EngineStats& stats, MetricsText& text) {
  text.AddGauge("slipstream_compaction_debt_bytes",
                "Dead and expired bytes that compaction still has to free.",
                stats.compaction_debt_bytes);
  text.BeginCounter("slipstream_compaction_segments_total",
                    "Segments freed, and those left as they are because of damage.");
  text.Add(stats.compacted_segment_count, {{"result", "freed"}});
  text.Add(stats.failed_segment_count, {{"result", "damaged"}});
  text.AddGauge("slipstream_checkpoint_debt_bytes", "By how much the next checkpoint is late.",
                stats.checkpoint_debt_bytes);
  text.AddCounter("slipstream_checkpoints_total", "Checkpoints written.", stats.checkpoint_count);
  text.AddGauge("slipstream_sorted_log_runs", "Files of the Sorted Log.", stats.run_count);
  text.AddGauge("slipstream_sorted_log_bytes", "Length of these files.", stats.run_bytes);
  text.AddGauge("slipstream_key_index_built_ratio",
                "How much of the index of keys is built: 1 is all, 0 if there is none.",
                stats.key_index_share);
  text.AddGauge("slipstream_key_index_bytes", "Length of its files.", stats.key_index_bytes);
  text.AddCounter("slipstream_scrub_read_bytes_total", "Bytes that the search for damage has read.",
                  stats.scrubbed_bytes);
  text.AddCounter("slipstream_scrub_passes_total", "How often it got through all there is.",
                  stats.scrub_pass_count);
  text.AddCounter("slipstream_scrub_damage_total", "Damaged places that it has found.",
                  stats.scrub_damaged_count);
}

void AddMemoryMetrics(Replica& replica, const storage::EngineStats& stats, MetricsText& text) {
  text.BeginGauge("slipstream_memory_bytes", "Memory for what is kept of the data, by part.");
  text.Add(stats.keydir_bytes, {{"part", "keydir"}});
  text.Add(stats.value_cache_bytes, {{"part", "value_cache"}});
  text.Add(stats.run_memory_bytes, {{"part", "sorted_log"}});
  text.Add(stats.checkpoint_memory_bytes, {{"part", "checkpoint"}});
  text.Add(stats.key_index_memory_bytes, {{"part", "key_index"}});
  text.Add(replica.tree().memory_bytes(), {{"part", "tree"}});
  text.AddGauge("slipstream_memory_limit_bytes", "The limit on all parts together; 0: none.",
                replica.options().storage.memory_limit_bytes);
  text.AddCounter("slipstream_evicted_entries_total", "Keys that left memory for the disk.",
                  stats.evicted_count);
  text.BeginCounter("slipstream_value_cache_reads_total", "Reads that looked for a value there.");
  text.Add(stats.value_cache_hit_count, {{"result", "hit"}});
  text.Add(stats.value_cache_miss_count, {{"result", "miss"}});
}

// Adds a gauge with a sample for each peer of which `value_of` knows something.
template <typename ValueOf>
void AddPeerGauge(const std::vector<MemberState>& members, absl::string_view name,
                  absl::string_view help, ValueOf value_of, MetricsText& text) {
  text.BeginGauge(name, help);
  for (const MemberState& member : members) {
    if (member.self) continue;
    const auto value = value_of(member);
    if (value.has_value()) text.Add(*value, {{"peer", member.endpoint}});
  }
}

void AddPeerMetrics(const std::vector<MemberState>& members, MetricsText& text) {
  const absl::Time now = WallNow();
  const auto always = [](double value) { return absl::make_optional(value); };
  AddPeerGauge(
      members, "slipstream_peer_up", "1 if the peer answers this node.",
      [&](const MemberState& member) { return always(member.reachable ? 1 : 0); }, text);
  AddPeerGauge(
      members, "slipstream_peer_voter", "1 if the peer is a voter.",
      [&](const MemberState& member) {
        return always(member.role == gossip::MemberRole::kVoter ? 1 : 0);
      },
      text);
  AddPeerGauge(
      members, "slipstream_peer_disk_trouble",
      "1 while the peer says that its disk is full, very slow or hanging.",
      [&](const MemberState& member) {
        const gossip::Fitness peer{member.conditions};
        return always(peer.Has(Kind::kDiskFull) || peer.Has(Kind::kDiskSlow) ||
                              peer.Has(Kind::kDiskHangs)
                          ? 1
                          : 0);
      },
      text);
  AddPeerGauge(
      members, "slipstream_peer_last_agreement_timestamp_seconds",
      "When the two copies were last known to agree, since 1970.",
      [](const MemberState& member) { return member.last_agreed_at; }, text);
  AddPeerGauge(
      members, "slipstream_peer_disagreement_seconds",
      "For how long the two copies have differed; 0 if they agree.",
      [now](const MemberState& member) {
        return absl::make_optional(
            std::max(now - member.differs_since.value_or(now), absl::ZeroDuration()));
      },
      text);
  AddPeerGauge(
      members, "slipstream_peer_differing_keys",
      "Keys that a repair which this node has begun still has to look at or to move, about.",
      [&](const MemberState& member) { return always(member.differing_key_count); }, text);
  AddPeerGauge(
      members, "slipstream_peer_held_back_records",
      "Records of the peer that wait, as they are dated in the future.",
      [&](const MemberState& member) { return always(member.held_back_record_count); }, text);
  AddPeerGauge(
      members, "slipstream_peer_clock_ahead_seconds",
      "How far the peer's clock is ahead of this node's at least; negative: behind.",
      [](const MemberState& member) { return member.clock_ahead; }, text);
}

void AddRepairMetrics(const Replica& replica, MetricsText& text) {
  const base::DurationHistogram& differences = replica.difference_durations();
  text.BeginHistogram("slipstream_convergence_duration_seconds",
                      "Time from the first sight of a difference with a peer to agreement.");
  text.Add(differences.Read(), differences.bounds());
  const RepairStats repair = replica.repair_stats();
  text.BeginCounter("slipstream_repair_sessions_total", "Repairs that this node has begun.");
  text.Add(repair.repair_count, {{"result", "ok"}});
  text.Add(repair.failed_repair_count, {{"result", "failed"}});
  text.AddCounter("slipstream_repair_round_trips_total", "Calls that they took.",
                  repair.round_trip_count);
  text.AddCounter("slipstream_repair_overhead_bytes_total",
                  "Bytes that they took, but for keys and values.", repair.metadata_bytes);
  text.BeginCounter("slipstream_repair_records_total", "Records that they have moved.");
  text.Add(repair.received_record_count, {{"direction", "received"}});
  text.Add(repair.sent_record_count, {{"direction", "sent"}});
  text.BeginCounter("slipstream_repair_record_bytes_total", "Keys and values of these records.");
  text.Add(repair.received_record_bytes, {{"direction", "received"}});
  text.Add(repair.sent_record_bytes, {{"direction", "sent"}});
  text.AddCounter("slipstream_held_back_records_total",
                  "Records that came too early, as they are dated in the future.",
                  repair.held_back_record_count);
  const PushStats push = replica.push_stats();
  text.BeginCounter("slipstream_push_records_total",
                    "New writes sent to peers at once, left to repair, and taken from peers.");
  text.Add(push.pushed_record_count, {{"result", "sent"}});
  text.Add(push.dropped_record_count, {{"result", "dropped"}});
  text.Add(push.received_record_count, {{"result", "received"}});
}

void AddTrafficMetrics(const WireBytes& bytes, MetricsText& text) {
  text.BeginCounter("slipstream_peer_call_bytes_total",
                    "Messages of this node's calls to peers, without framing.");
  text.Add(bytes.request, {{"direction", "sent"}});
  text.Add(bytes.response, {{"direction", "received"}});
}

void AddEpochMetrics(const EpochView& epoch, MetricsText& text) {
  text.AddGauge("slipstream_epoch", "The number of the node's epoch; 0: it has none yet.",
                epoch.number);
  text.AddGauge("slipstream_voters", "The voters of that epoch.", epoch.voter_count);
  text.AddGauge("slipstream_ready_voters", "Those of them that the node knows to be ready in it.",
                epoch.ready_voter_count);
  text.AddGauge("slipstream_non_voter", "1 if the node is a member that is meant to have no vote.",
                epoch.role == gossip::MemberRole::kNonVoter ? 1 : 0);
  text.AddGauge("slipstream_stale", "1 while the node is stale, and makes a full repair.",
                epoch.phase == MemberPhase::kStale ? 1 : 0);
  text.AddGauge("slipstream_leader", "1 if the node is the leader of calls at the level serial.",
                epoch.leads ? 1 : 0);
}

void AddCollectionMetrics(const v1::CollectionStatus& collection, MetricsText& text) {
  text.BeginGauge("slipstream_floor_timestamp_seconds",
                  "Up to when deleted and expired keys are forgotten, since 1970.");
  if (collection.floor_ms() != 0) text.Add(absl::Milliseconds(collection.floor_ms()));
  text.AddGauge("slipstream_collection_waiting_keys",
                "Deleted and expired keys that are still remembered, about.",
                collection.waiting_key_count());
  text.AddGauge("slipstream_collection_waiting_bytes",
                "What they take in memory and in the log, about.", collection.waiting_bytes());
  text.AddGauge("slipstream_collection_grace_seconds", "For how long they wait in any case.",
                absl::Milliseconds(collection.grace_ms()));
  text.BeginGauge("slipstream_floor_holder_away_seconds",
                  "For how long a member that holds the floor has been away; 0: it is not ready.");
  for (const v1::CollectionStatus::Holder& holder : collection.holders()) {
    text.Add(absl::Milliseconds(holder.away_ms()), {{"member", holder.name()}});
  }
}

void AddMarkMetrics(Replica& replica, const ClusterView& cluster, MetricsText& text) {
  // A node that waits to join has no members yet, and would count itself.
  const bool votes = cluster.voters.has_self && cluster.epoch.role == gossip::MemberRole::kVoter;
  text.AddGauge("slipstream_voting", "1 if the node counts for a level.", votes ? 1 : 0);
  text.AddGauge("slipstream_quorum_reachable", "1 if the node takes calls at level quorum.",
                replica.CheckLevel(gossip::Level::kQuorum).ok() ? 1 : 0);
  text.AddCounter("slipstream_audit_faults_total",
                  "Writes that the node lacked although its marks covered them.",
                  replica.store().faults().report().count);
  text.AddGauge("slipstream_watchers", "Open calls of Watch.", replica.store().feed().size());
}

// The label "api" repeats "service", which the Prometheus Operator renames for one of its own.
void AddCallMetrics(const CallMetrics& metrics, MetricsText& text) {
  std::vector<CallMetrics::Totals> totals;
  for (size_t i = 0; i < kMethods.size(); ++i) {
    totals.push_back(metrics.Read(static_cast<Method>(i)));
  }
  text.BeginCounter("slipstream_calls_total", "Calls that have ended, by gRPC's code.");
  for (size_t i = 0; i < kMethods.size(); ++i) {
    for (size_t code = 0; code < kStatusCodeCount; ++code) {
      const uint64_t count = totals[i].code_counts[code];
      const std::string name = absl::StatusCodeToString(static_cast<absl::StatusCode>(code));
      if (count == 0) continue;
      text.Add(count, {{"api", kMethods[i].service},
                       {"service", kMethods[i].service},
                       {"method", kMethods[i].name},
                       {"code", name}});
    }
  }
  text.BeginCounter("slipstream_operations_total", "Operations in these calls.");
  for (size_t i = 0; i < kMethods.size(); ++i) {
    if (totals[i].operation_count == 0) continue;
    text.Add(totals[i].operation_count, {{"api", kMethods[i].service},
                                         {"service", kMethods[i].service},
                                         {"method", kMethods[i].name}});
  }
  text.BeginHistogram("slipstream_call_duration_seconds",
                      "Time from a call's begin on this node to its answer.");
  for (size_t i = 0; i < kMethods.size(); ++i) {
    if (totals[i].durations.sum == absl::ZeroDuration()) continue;
    text.Add(totals[i].durations, base::kLatencyBounds,
             {{"api", kMethods[i].service},
              {"service", kMethods[i].service},
              {"method", kMethods[i].name}});
  }
}

void AddLoadMetrics(const WatchedNode& node, MetricsText& text) {
  const Serving& serving = *node.serving;
  text.BeginGauge("slipstream_calls_under_way", "Calls that have begun and not ended.");
  text.Add(serving.gate->call_count(), {{"from", "clients"}});
  text.Add(node.peer_serving->gate->call_count(), {{"from", "peers"}});
  text.BeginGauge("slipstream_calls_under_way_bytes", "What they hold in memory.");
  text.Add(serving.gate->byte_count(), {{"from", "clients"}});
  text.Add(node.peer_serving->gate->byte_count(), {{"from", "peers"}});
  text.AddGauge("slipstream_open_transactions", "Transactions that clients hold open.",
                serving.transactions->count());
  const ConnectionAcceptor::Use connections = serving.connections->CountConnections();
  text.AddGauge("slipstream_connections", "Open connections of clients and peers.",
                connections.open_count);
  text.AddGauge("slipstream_connections_free", "How many more would be taken.",
                connections.room_count);
  const absl::optional<DiskSpace> space = FindDiskSpace(*serving.replica, serving.data_directory);
  if (!space.has_value()) return;
  text.AddGauge("slipstream_disk_free_bytes", "Space that puts may still take where the data is.",
                space->free_bytes);
  text.AddGauge("slipstream_disk_size_bytes", "Size of that file system.", space->disk_bytes);
}

void AddMirrorMetrics(const Serving& serving, MetricsText& text) {
  text.BeginGauge("slipstream_hub_certificate_expiry_timestamp_seconds",
                  "When the certificate in --hub-tls-dir ends.");
  const HubCertificate* const own =
      serving.edge == nullptr ? nullptr : serving.edge->options().certificate;
  if (own != nullptr && own->security() != nullptr)
    text.Add(own->security()->credentials()->first_to_end().expires_at());
  const std::vector<MirrorReport> mirrors = MirrorsOf(serving);
  const auto add = [&](auto value_of) {
    for (const MirrorReport& mirror : mirrors) {
      const std::string prefix = absl::CHexEscape(mirror.mirrored.prefix);
      text.Add(value_of(mirror),
               {{"direction", DirectionName(mirror.mirrored.direction)}, {"prefix", prefix}});
    }
  };
  const absl::Time now = WallNow();
  text.BeginGauge("slipstream_mirror_following",
                  "1 if the mirror has caught up, and copies each change.");
  add([](const auto& each) { return each.phase == MirrorPhase::kFollowing && each.problem.ok(); });
  text.BeginGauge("slipstream_mirror_stopped", "1 if the mirror waits for an operator.");
  add([](const auto& each) { return each.phase == MirrorPhase::kStopped; });
  text.BeginGauge("slipstream_mirror_waiting_keys", "Changed keys that are yet to be copied.");
  add([](const auto& each) { return each.waiting_count; });
  text.BeginGauge("slipstream_mirror_waiting_seconds", "How long the first of them has waited.");
  add([now](const auto& each) { return now - each.waiting_since.value_or(now); });
  text.BeginGauge("slipstream_mirror_agreed_timestamp_seconds",
                  "The copy has all changes up to then; 0 if it has never caught up.");
  add([](const auto& each) { return each.agreed_at.value_or(absl::UnixEpoch()); });
  text.BeginCounter("slipstream_mirror_copied_keys_total", "Puts and deletes that it has copied.");
  add([](const auto& each) { return each.copied_count; });
  text.BeginCounter("slipstream_mirror_undone_keys_total",
                    "Writes of others in the copy that it has undone.");
  add([](const auto& each) { return each.undone_count; });
  text.BeginCounter("slipstream_mirror_expired_keys_total",
                    "Keys that expired before an upload had copied them.");
  add([](const auto& each) { return each.expired_count; });
}

void AddFleetMetrics(const Serving& serving, MetricsText& text) {
  FleetCounts counts = serving.fleet->Count();
  const bool is_hub = !counts.by_state.empty();
  text.BeginGauge("slipstream_edges", "The edges of this cluster, by their state.");
  for (int state = v1::EDGE_STATE_AWAY; is_hub && state <= v1::EdgeState_MAX; ++state) {
    const auto each = static_cast<v1::EdgeState>(state);
    text.Add(counts.by_state[each], {{"state", EdgeStateName(each)}});
  }
  text.BeginGauge(
      "slipstream_edges_troubled",
      "Connected edges with a disk that is nearly full, a wrong clock or damaged keys.");
  if (is_hub) text.Add(counts.troubled_count);
  text.BeginGauge("slipstream_edges_certificate_expiry_timestamp_seconds",
                  "When the first certificate of an edge ends.");
  if (counts.first_certificate_end_ms != 0)
    text.Add(absl::FromUnixMillis(static_cast<int64_t>(counts.first_certificate_end_ms)));
  text.BeginGauge("slipstream_edges_oldest_seen_timestamp_seconds",
                  "When the edge that has been away longest was last heard.");
  if (is_hub) text.Add(absl::FromUnixMillis(static_cast<int64_t>(counts.first_seen_at_ms)));
  text.BeginGauge("slipstream_folder_hosts",
                  "The hosts of applied folders, by how they stand to the present version.");
  const bool has_hosts = !counts.hosts_by_state.empty();
  for (int state = v1::HOST_STATE_REFUSES; has_hosts && state <= v1::HostState_MAX; ++state) {
    const auto each = static_cast<v1::HostState>(state);
    text.Add(counts.hosts_by_state[each], {{"state", HostStateName(each)}});
  }
}

void AddRedisMetrics(const Serving& serving, MetricsText& text) {
  const redis::PortCounts none;
  const redis::PortCounts& counts = serving.redis == nullptr ? none : serving.redis->counts();
  text.AddGauge("slipstream_redis_connections", "Open connections of Redis clients.",
                counts.connection_count.load());
  text.AddCounter("slipstream_redis_commands_total", "Commands that the Redis port has answered.",
                  counts.command_count.load());
  text.AddCounter("slipstream_redis_errors_total", "Those of them whose reply was an error.",
                  counts.error_count.load());
  text.AddCounter("slipstream_redis_refusals_total",
                  "Commands that the Redis port has refused, also within scripts.",
                  counts.refusal_count.load());
  text.AddCounter("slipstream_redis_handovers_total",
                  "Updates that built on what another node had written a moment before.",
                  counts.other_writer_count.load());
  const redis::Group* const group = serving.redis == nullptr ? nullptr : serving.redis->group();
  text.AddGauge("slipstream_redis_active", "Whether this is the active node of a Redis group.",
                group != nullptr && group->is_active() ? 1 : 0);
  text.AddGauge("slipstream_redis_problems",
                "Faults in the users file or the rules of the Redis port.",
                RedisProblems(serving).size());
}

}  // namespace

void AddNodeMetrics(const WatchedNode& node, MetricsText& text) {
  const Serving& serving = *node.serving;
  Replica& replica = *serving.replica;
  AddStateMetrics(node, text);
  // The engine's figures wait for its background work, which may wait for the disk.
  if (replica.store().disk().hangs()) return;
  const storage::EngineStats stats = replica.engine().stats();
  const ClusterView cluster = replica.cluster();
  AddCertificateMetrics(node.security, text);
  AddPeerMetrics(cluster.members, text);
  AddRepairMetrics(replica, text);
  AddTrafficMetrics(serving.peers->bytes(), text);
  AddMarkMetrics(replica, cluster, text);
  AddEpochMetrics(cluster.epoch, text);
  AddCollectionMetrics(ReportCollection(replica, cluster.epoch, stats), text);
  AddCallMetrics(serving.records->metrics, text);
  AddLoadMetrics(node, text);
  AddMirrorMetrics(serving, text);
  AddFleetMetrics(serving, text);
  AddRedisMetrics(serving, text);
  AddKeyMetrics(replica, stats, text);
  AddLogMetrics(serving, stats, text);
  AddBackgroundMetrics(stats, text);
  AddMemoryMetrics(replica, stats, text);
}

}  // namespace slipstream::node
