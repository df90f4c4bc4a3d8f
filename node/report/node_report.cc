#include "node/report/node_report.h"

#include <algorithm>
#include <cstdint>
#include <memory>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "base/program_version.h"
#include "gossip/condition.h"
#include "gossip/marks/audit.h"
#include "gossip/marks/level.h"
#include "merkle/tree.h"
#include "node/backup/if_behind.h"
#include "node/edge/mirror_status.h"
#include "node/files/restored_file.h"
#include "node/peer/own_address.h"
#include "node/replica/cluster_view.h"
#include "node/replica/epoch_view.h"
#include "node/replica/replica_types.h"
#include "node/report/condition_board.h"
#include "node/report/epoch_status.h"
#include "node/report/redis_report.h"
#include "node/rpc/grpc_consistency.h"
#include "node/sockets/connection_acceptor.h"
#include "node/store/key_totals.h"
#include "node/threads/disk_space.h"
#include "node/threads/real_clock.h"
#include "node/tls/transport_security.h"
#include "node/wire/wire_values.h"
#include "storage/engine.h"
#include "storage/io/file_system.h"
#include "storage/memory/memory_budget.h"
#include "storage/options.h"

namespace slipstream::node {
namespace {

v1::RepairStats StatsToProto(const RepairStats& stats) {
  v1::RepairStats message;
  message.set_session_count(stats.repair_count);
  message.set_pass_count(stats.catch_up_count);
  message.set_failed_session_count(stats.failed_repair_count);
  message.set_round_trip_count(stats.round_trip_count);
  message.set_metadata_bytes(stats.metadata_bytes);
  message.set_received_record_count(stats.received_record_count);
  message.set_received_record_bytes(stats.received_record_bytes);
  message.set_sent_record_count(stats.sent_record_count);
  message.set_sent_record_bytes(stats.sent_record_bytes);
  message.set_held_back_record_count(stats.held_back_record_count);
  return message;
}

v1::PushStats StatsToProto(const PushStats& stats) {
  v1::PushStats message;
  message.set_pushed_record_count(stats.pushed_record_count);
  message.set_dropped_record_count(stats.dropped_record_count);
  message.set_received_record_count(stats.received_record_count);
  return message;
}

v1::Member ReportMember(const MemberState& member, const EpochView& epoch, absl::Time now) {
  v1::Member message;
  message.set_endpoint(member.endpoint);
  message.set_reachable(member.reachable);
  message.set_name(member.member_name);
  message.set_member_name(member.member_name);
  message.set_role(ToProto(member.role, epoch));
  message.set_phase(ToProto(member.phase));
  if (member.last_seen.has_value()) {
    const absl::Duration ago = std::max(now - *member.last_seen, absl::ZeroDuration());
    message.set_last_seen_ms_ago(absl::ToInt64Milliseconds(ago));
  }
  if (member.summary.has_value()) {
    message.set_name(member.summary->name);
    message.set_node_id(member.summary->node_id);
    if (!member.summary->settling) message.set_root(std::string(member.summary->root.view()));
    message.set_key_count(member.summary->found_count());
    message.set_cluster_name(member.summary->cluster_name);
  }
  if (member.clock_ahead.has_value()) {
    message.set_clock_ahead_ms(absl::ToInt64Milliseconds(*member.clock_ahead));
  }
  if (member.held_back_record_count > 0) {
    message.set_held_back_record_count(member.held_back_record_count);
    message.set_held_back_until_ms(absl::ToUnixMillis(member.held_back_until));
  }
  // A peer that answers but cannot be repaired is worth a word too.
  const absl::Status& error = member.error.ok() ? member.repair_error : member.error;
  if (!error.ok())
    message.set_error(absl::Utf8SafeCHexEscape(error.ToString(absl::StatusToStringMode::kDefault)));
  return message;
}

// Ten times the keys of now.
constexpr uint64_t kForecastFactor = 10;

v1::MemoryForecast ForecastMemory(const storage::EngineStats& stats, uint64_t live_key_count,
                                  Replica& replica) {
  const storage::MemoryUse use{.key_count = live_key_count + stats.tombstone_count,
                               .hot_key_count = stats.live_key_count + stats.tombstone_count,
                               .keydir_bytes = stats.keydir_bytes,
                               .run_entry_count = stats.run_entry_count,
                               .run_memory_bytes = stats.run_memory_bytes,
                               .tree_key_count = replica.tree().leaf_count(),
                               .tree_bytes = replica.tree().memory_bytes()};
  const storage::Options& options = replica.options().storage;
  const storage::MemoryForecast forecast =
      storage::ForecastMemory(use,
                              {.limit_bytes = options.memory_limit_bytes,
                               .value_cache_bytes = options.value_cache_bytes,
                               .buffer_bytes = 2 * options.unflushed_bytes_max},
                              kForecastFactor);
  const storage::BytesPerKey per_key = storage::MeasureBytesPerKey(use);
  v1::MemoryForecast message;
  message.set_key_count(forecast.key_count);
  message.set_keydir_bytes_per_key(per_key.keydir);
  message.set_run_bytes_per_key(per_key.runs);
  message.set_tree_bytes_per_key(per_key.tree);
  message.set_keydir_bytes(forecast.keydir_bytes);
  message.set_run_memory_bytes(forecast.run_memory_bytes);
  message.set_tree_bytes(forecast.tree_bytes);
  message.set_value_cache_bytes(forecast.value_cache_bytes);
  message.set_all_hot_bytes(forecast.all_hot_bytes);
  message.set_hot_share(forecast.hot_share);
  message.set_memory_bytes(forecast.memory_bytes);
  return message;
}

void ReportConnections(const Serving& serving, v1::StatusResponse& message) {
  const ConnectionAcceptor::Use connections = serving.connections->CountConnections();
  message.set_connection_count(connections.open_count);
  message.set_connection_room_count(connections.room_count);
}

void ReportDisk(const Serving& serving, v1::StatusResponse& message) {
  const absl::optional<DiskSpace> space = FindDiskSpace(*serving.replica, serving.data_directory);
  if (!space.has_value()) return;
  message.set_disk_free_bytes(space->free_bytes);
  message.set_disk_bytes(space->disk_bytes);
}

// Returns `text` as UTF-8. An apostrophe stays as it is, as sentences have them.
std::string Printable(absl::string_view text) {
  return absl::StrReplaceAll(absl::Utf8SafeCHexEscape(text), {{"\\'", "'"}});
}

void AddCondition(const gossip::Condition& condition, const gossip::Fitness& fitness,
                  v1::Conditions& message) {
  using Urgency = gossip::ConditionTraits::Urgency;
  const gossip::ConditionTraits& traits = TraitsOf(condition.kind);
  v1::Condition& added = *message.add_items();
  added.set_kind(std::string(traits.name));
  // The detail may name a path, in which any bytes may stand.
  gossip::Condition printable = condition;
  printable.member = Printable(condition.member);
  printable.detail = Printable(condition.detail);
  added.set_member(printable.member);
  added.set_text(Describe(printable));
  added.set_since_ms(absl::ToUnixMillis(condition.since));
  if (traits.urgency != Urgency::kNone) {
    added.set_urgency(traits.urgency == Urgency::kTask ? v1::URGENCY_TASK : v1::URGENCY_REMARK);
  }
  for (const gossip::Duty duty : gossip::kAllDuties) {
    if (fitness.Bars(condition, duty)) added.add_bars(std::string(NameOf(duty)));
  }
}

void AddConditions(const Serving& serving, v1::StatusResponse& message) {
  const NodeConditions found = serving.conditions->Look();
  v1::Conditions& conditions = *message.mutable_conditions();
  conditions.set_ready(found.is_ready());
  for (const gossip::Condition& each : found.own.conditions) {
    AddCondition(each, found.own, conditions);
    if (TraitsOf(each.kind).events.begin == "clock_wrong") message.set_clock_problem(each.detail);
  }
  for (const gossip::Condition& each : found.of_peers) AddCondition(each, {}, conditions);
}

std::string InWords(const storage::DamagedRange& range) {
  if (range.is_open_ended) {
    return absl::StrFormat("records are lost: all from %d on (%s)", range.first_lsn, range.cause);
  }
  if (range.lost_count() == 0) {
    return absl::StrFormat("segment %d was damaged, which cost no record (%s)",
                           range.segment_number, range.cause);
  }
  if (range.end_offset == 0) {
    return absl::StrFormat("records %d to %d are lost (%s)", range.first_lsn, range.last_lsn,
                           range.cause);
  }
  return absl::StrFormat(
      "segment %d, bytes %d to %d, were damaged: records %d to %d are lost but for %d that could "
      "be saved (%s)",
      range.segment_number, range.first_offset, range.end_offset, range.first_lsn, range.last_lsn,
      range.salvaged_count, range.cause);
}

void AddScrub(const storage::EngineStats& stats, v1::StatusResponse& message) {
  message.set_scrubbed_bytes(stats.scrubbed_bytes);
  message.set_scrub_pass_count(stats.scrub_pass_count);
  message.set_scrub_damaged_count(stats.scrub_damaged_count);
  message.set_scrub_damaged_key_count(stats.scrub_damaged_key_count);
}

void AddKeyIndex(const storage::EngineStats& stats, const storage::Options& options,
                 v1::StatusResponse& message) {
  message.set_has_key_index(options.key_index);
  message.set_key_index_share(stats.key_index_share);
  message.set_key_index_bytes(stats.key_index_bytes);
  message.set_key_index_memory_bytes(stats.key_index_memory_bytes);
}

v1::ReplicationStatus ReportReplication(const Serving& serving) {
  Replica& replica = *serving.replica;
  ReplicaStore& store = replica.store();
  v1::ReplicationStatus message;
  message.set_write_level(ToProto(serving.service->write_level));
  message.set_vote_problem(replica.VoteProblem());
  message.set_quorum_problem(std::string(replica.CheckLevel(gossip::Level::kQuorum).message()));
  message.set_marks_problem(absl::Utf8SafeCHexEscape(store.keeper().save_error().message()));
  message.set_catching_up(replica.heartbeat().is_catching_up);
  const gossip::Faults::Report faults = store.faults().report();
  message.set_fault_count(faults.count);
  for (const gossip::Fault& fault : faults.latest) {
    v1::Fault& added = *message.add_faults();
    added.set_key(fault.key);
    *added.mutable_version() = ToProto(fault.version);
  }
  message.set_watcher_count(store.feed().size());
  return message;
}

void AddReplication(const Serving& serving, v1::StatusResponse& message) {
  for (const MirrorReport& mirror : MirrorsOf(serving)) *message.add_mirrors() = ToProto(mirror);
  const Replica& replica = *serving.replica;
  *message.mutable_replication() = ReportReplication(serving);
  *message.mutable_repair() = StatsToProto(replica.repair_stats());
  *message.mutable_push() = StatsToProto(replica.push_stats());
  message.set_newcomer_count(replica.cluster().newcomers.size());
}

void AddDamagedKeys(const Quarantine& quarantine, const storage::EngineStats& stats,
                    v1::StatusResponse& message) {
  constexpr int kNamedMax = 10;
  message.set_damaged_key_count(stats.damaged_key_count + quarantine.inherited_count());
  const std::shared_ptr<const Quarantine::List> list = quarantine.last();
  for (const storage::QuarantinedKey& each : list->keys) {
    if (!each.key.empty() && message.damaged_keys_size() < kNamedMax)
      message.add_damaged_keys(each.key);
  }
}

void AddCertificates(const TransportSecurity& security, v1::StatusResponse& message) {
  const std::shared_ptr<const Credentials> credentials = security.credentials();
  message.set_certificate_expires_at_ms(
      static_cast<uint64_t>(absl::ToUnixMillis(credentials->first_to_end().expires_at())));
  message.set_certificate_problem(std::string(credentials->CheckOwn(WallNow()).message()));
  // It names a path, in which any bytes may stand.
  message.set_tls_directory_problem(absl::Utf8SafeCHexEscape(security.DirectoryProblem()));
  message.set_certificate_issuer(credentials->certificate().IssuerInWords());
  for (const Certificate& authority : credentials->trust().authorities()) {
    message.add_authorities(authority.SubjectInWords());
  }
}

// The kernel takes any bytes for a name; a Protobuf string holds UTF-8 only.
std::string HostNameAsText() { return absl::CHexEscape(HostName()); }

void AddBackups(const Serving& serving, v1::StatusResponse& message) {
  v1::BackupStatus& backup = *message.mutable_backup();
  backup.set_problem(std::string(CheckFitForBackup(*serving.replica, WallNow()).message()));
  backup.set_last_at_ms(static_cast<uint64_t>(serving.snapshots->last_backup_at_ms()));
  const absl::optional<RestoredFile> restored = serving.replica->store().restore_watch().report();
  if (!restored.has_value()) return;
  v1::RestoreStatus& restore = *message.mutable_restore();
  restore.set_snapshot_at_ms(restored->snapshot_at_ms);
  restore.set_deleted_key_count(restored->deleted_key_count);
  restore.set_replaced_key_count(restored->replaced_key_count);
}

// Says who signs, for which cluster, by which clock, in which condition, and for how long it is
// believed.
void AddIdentity(const Serving& serving, v1::StatusResponse& message) {
  AddConditions(serving, message);
  if (serving.redis != nullptr) *message.mutable_redis() = ReportRedis(serving);
  Replica& replica = *serving.replica;
  const storage::Engine& engine = replica.engine();
  message.set_node_name(replica.options().name);
  message.set_endpoint(OwnAddress(serving));
  message.set_host_name(HostNameAsText());
  message.set_node_id(engine.node_id());
  message.set_actor(static_cast<uint64_t>(engine.actor()));
  message.set_cluster_name(engine.cluster_name());
  message.set_clock_error_ms(absl::ToInt64Milliseconds(replica.clock().error()));
  if (const TransportSecurity* const security = serving.callers->security()) {
    AddCertificates(*security, message);
  }
}

}  // namespace

v1::StatusResponse ReportStatus(const Serving& serving) {
  Replica& replica = *serving.replica;
  storage::Engine& engine = replica.engine();
  const storage::EngineStats stats = engine.stats();
  v1::StatusResponse message;
  AddIdentity(serving, message);
  // Any bytes may stand in a path; a Protobuf string holds UTF-8 only.
  message.set_data_directory(absl::Utf8SafeCHexEscape(serving.data_directory));
  message.set_sync_policy(std::string(SyncPolicyName(replica.options().storage.sync)));
  const KeyTotals keys = TotalsOf(replica.store(), stats);
  message.set_key_count(keys.found_count());
  message.set_expired_key_count(keys.expired_count);
  const merkle::Tree::Progress tree = replica.tree().progress();
  message.set_settling_bucket_count(tree.dirty_bucket_count);
  message.set_bucket_count(tree.bucket_count);
  message.set_key_count_is_settling(!stats.complete && tree.dirty_bucket_count != 0);
  message.set_cold_key_count(keys.cold_count);
  message.set_tombstone_count(stats.tombstone_count);
  AddDamagedKeys(replica.store().quarantine(), stats, message);
  message.set_segment_count(stats.segment_count);
  message.set_log_bytes(stats.log_bytes);
  message.set_keydir_bytes(stats.keydir_bytes);
  message.set_io_path(storage::DescribeIoPath(stats.io_path));
  message.set_read_many(stats.read_many);
  message.set_log_writes(stats.log_writes);
  message.set_value_cache_bytes(stats.value_cache_bytes);
  message.set_value_cache_hit_count(stats.value_cache_hit_count);
  message.set_value_cache_miss_count(stats.value_cache_miss_count);
  message.set_tree_bytes(replica.tree().memory_bytes());
  message.set_uptime_ms(absl::ToInt64Milliseconds(SteadyNow() - serving.started_at));
  message.set_hlc(engine.last_hlc());
  message.set_clock_ms(static_cast<uint64_t>(std::max<int64_t>(0, absl::ToUnixMillis(WallNow()))));
  message.set_appended_lsn(engine.appended_lsn());
  message.set_durable_lsn(engine.durable_lsn());
  for (std::string& sentence : RecoveryInWords(engine.recovery_report())) {
    message.add_recovery(std::move(sentence));
  }
  AddReplication(serving, message);
  AddBackups(serving, message);
  const EpochView epoch = replica.cluster().epoch;
  *message.mutable_epoch() = ToProto(epoch);
  *message.mutable_collection() = ReportCollection(replica, epoch, stats);
  message.set_program_version(std::string(base::kProgramVersion));
  message.set_raw_value_bytes(stats.raw_value_bytes);
  message.set_stored_value_bytes(stats.stored_value_bytes);
  message.set_memory_bytes(stats.memory_bytes);
  message.set_run_memory_bytes(stats.run_memory_bytes);
  message.set_checkpoint_memory_bytes(stats.checkpoint_memory_bytes);
  message.set_memory_limit_bytes(replica.options().storage.memory_limit_bytes);
  message.set_hot_key_count(stats.live_key_count + stats.tombstone_count);
  message.set_run_count(stats.run_count);
  message.set_run_entry_count(stats.run_entry_count);
  message.set_run_bytes(stats.run_bytes);
  // Of what was appended since the last checkpoint, compaction has dropped some.
  message.set_replay_bytes(std::min(stats.replay_bytes, stats.log_bytes));
  message.set_dead_bytes(stats.dead_bytes);
  message.set_expired_bytes(stats.expired_bytes);
  message.set_compaction_debt_bytes(stats.compaction_debt_bytes);
  message.set_compacted_segment_count(stats.compacted_segment_count);
  message.set_failed_segment_count(stats.failed_segment_count);
  message.set_appended_bytes(stats.appended_bytes);
  message.set_copied_bytes(stats.copied_bytes);
  AddScrub(stats, message);
  AddKeyIndex(stats, replica.options().storage, message);
  message.set_tree_difference_count(replica.tree_difference_count());
  *message.mutable_memory_forecast() = ForecastMemory(stats, keys.live_count, replica);
  ReportConnections(serving, message);
  ReportDisk(serving, message);
  return message;
}

v1::StatusResponse ReportShortStatus(const Serving& serving) {
  Replica& replica = *serving.replica;
  v1::StatusResponse message;
  message.set_node_name(replica.options().name);
  message.set_program_version(std::string(base::kProgramVersion));
  const v1::EpochStatus epoch = ToProto(replica.cluster().epoch);
  message.mutable_epoch()->set_role(epoch.role());
  message.mutable_epoch()->set_phase(epoch.phase());
  // In fixed words, as the causes may name keys.
  v1::ReplicationStatus& replication = *message.mutable_replication();
  replication.set_catching_up(replica.heartbeat().is_catching_up);
  if (!replica.VoteProblem().empty()) replication.set_vote_problem("this node does not vote");
  if (!replica.CheckLevel(gossip::Level::kQuorum).ok()) {
    replication.set_quorum_problem("this node cannot serve the level quorum");
  }
  message.mutable_conditions()->set_ready(serving.conditions->Look().is_ready());
  if (!CheckFitForBackup(replica, WallNow()).ok()) {
    message.mutable_backup()->set_problem("this node may lack writes of the others");
  }
  ReportDisk(serving, message);
  return message;
}

v1::MembersResponse ReportMembers(const Serving& serving, const NodeSummary& self) {
  v1::MembersResponse message;
  v1::Member& first = *message.add_members();
  first.set_name(self.name);
  first.set_endpoint(OwnAddress(serving));
  first.set_node_id(self.node_id);
  first.set_self(true);
  first.set_reachable(true);
  first.set_last_seen_ms_ago(0);
  if (!self.settling) first.set_root(std::string(self.root.view()));
  first.set_key_count(self.found_count());
  first.set_cluster_name(self.cluster_name);
  first.set_clock_ahead_ms(0);
  const absl::Time now = WallNow();
  const ClusterView cluster = serving.replica->cluster();
  first.set_member_name(cluster.epoch.name);
  first.set_role(ToProto(cluster.epoch.role, cluster.epoch));
  first.set_phase(ToProto(cluster.epoch.phase));
  *message.mutable_epoch() = ToProto(cluster.epoch);
  for (const MemberState& member : cluster.members) {
    if (!member.self) *message.add_members() = ReportMember(member, cluster.epoch, now);
  }
  for (const Newcomer& newcomer : cluster.newcomers) {
    v1::Newcomer& added = *message.add_newcomers();
    added.set_name(newcomer.name);
    added.set_endpoint(newcomer.endpoint);
    added.set_node_id(newcomer.node_id);
  }
  return message;
}

v1::RootResponse::NodeRoot ReportRoot(const NodeSummary& summary, absl::string_view endpoint) {
  v1::RootResponse::NodeRoot message;
  message.set_name(summary.name);
  message.set_endpoint(std::string(endpoint));
  message.set_key_count(summary.found_count());
  if (summary.settling) {
    message.set_settling(true);
    message.set_error("its Merkle tree is settling after many writes; ask again soon");
    return message;
  }
  message.set_root(std::string(summary.root.view()));
  message.set_reachable(true);
  return message;
}

void ReportSettling(const merkle::Tree::Progress& progress, v1::RootResponse& response) {
  response.set_settling_bucket_count(progress.dirty_bucket_count);
  response.set_bucket_count(progress.bucket_count);
}

SnapshotOrder OrderSnapshot(const Serving& serving, bool force) {
  return {.now = WallNow(),
          .if_behind = force ? IfBehind::kAllow : IfBehind::kRefuse,
          .host_name = HostName(),
          .endpoint = OwnAddress(serving)};
}

v1::SaveSnapshotResponse ReportSnapshot(const Serving& serving,
                                        const storage::SavedSnapshot& saved) {
  v1::SaveSnapshotResponse message;
  message.set_node_name(serving.replica->options().name);
  message.set_host_name(HostNameAsText());
  message.set_path(saved.path);
  message.set_root(std::string(saved.file.header.root.view()));
  message.set_key_count(saved.file.header.key_count);
  message.set_tombstone_count(saved.file.header.tombstone_count);
  message.set_lost_record_count(saved.file.header.lost_record_count);
  message.set_was_there(saved.was_there);
  return message;
}

std::vector<std::string> RecoveryInWords(const storage::RecoveryReport& report) {
  std::vector<std::string> sentences;
  if (report.tail_cut) {
    sentences.push_back(absl::StrFormat(
        "a torn tail was cut at segment %d, byte %d: what stood there was never acknowledged (%s)",
        report.tail_segment_number, report.tail_offset, report.tail_cause));
  }
  if (report.identity_damaged) {
    sentences.push_back("the identity was damaged: it was made anew from what the log says");
  }
  if (report.log_missing) {
    sentences.push_back(
        "the directory was used before, but holds no log: the node had died before it had one, or "
        "its segments are gone");
  }
  if (report.manifest_damaged) {
    sentences.push_back(
        "the manifest was damaged: what compaction had dropped is counted as lost below");
  }
  for (const storage::DamagedRange& range : report.damaged) sentences.push_back(InWords(range));
  return sentences;
}

absl::string_view SyncPolicyName(storage::SyncPolicy policy) {
  switch (policy) {
    case storage::SyncPolicy::kAlways:
      return "always";
    case storage::SyncPolicy::kInterval:
      return "interval";
    case storage::SyncPolicy::kNone:
      return "none";
  }
  return "unknown";
}

std::string IdToHex(uint64_t id) { return absl::StrCat(absl::Hex(id, absl::kZeroPad16)); }

gossip::Troubles FindTroubles(Replica& replica, const std::string& data_directory,
                              const TransportSecurity* security) {
  gossip::Troubles troubles;
  const absl::optional<DiskSpace> space = FindDiskSpace(replica, data_directory);
  troubles.is_disk_nearly_full = space.has_value() && space->is_nearly_full();
  if (security == nullptr) return troubles;
  const absl::Time end = security->credentials()->first_to_end().expires_at();
  if (end - WallNow() <= gossip::kRenewalNotice)
    troubles.certificate_ends_at_ms = static_cast<uint64_t>(absl::ToUnixMillis(end));
  return troubles;
}

}  // namespace slipstream::node
