#include "cli/report/cluster_report.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "base/version.h"
#include "cli/report/epoch_report.h"
#include "cli/report/health.h"
#include "cli/report/level_name.h"
#include "cli/report/mirror_report.h"
#include "cli/report/redis_report.h"
#include "cli/report/verdict.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/json.h"
#include "cli/terminal/paint.h"
#include "cli/terminal/session.h"
#include "cli/terminal/table.h"
#include "cli/terminal/text.h"
#include "cli/transfer/item_json.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {
namespace {

using Align = Table::Align;

// "fetched 1,000 records (64 KiB)"
std::string DescribeRecords(absl::string_view verb, uint64_t count, uint64_t bytes) {
  return absl::StrCat(verb, " ", FormatCount(count, "record", "records"), " (", FormatBytes(bytes),
                      ")");
}

std::string DescribeKeys(const v1::StatusResponse& status) {
  std::string text = FormatCount(status.key_count());
  if (status.expired_key_count() > 0) {
    absl::StrAppend(&text, ", and ", FormatCount(status.expired_key_count()), " expired");
  }
  if (status.tombstone_count() > 0) {
    absl::StrAppend(&text, ", and ", FormatCount(status.tombstone_count()), " deleted");
  }
  if (status.damaged_key_count() > 0) {
    absl::StrAppend(&text, ", ", FormatCount(status.damaged_key_count()), " damaged");
  }
  if (status.key_count_is_settling()) {
    absl::StrAppend(&text, "; still counting (",
                    DescribeSettled(status.settling_bucket_count(), status.bucket_count()), ")");
  }
  return text;
}

// "12 GiB free of 100 GiB"
std::string DescribeDisk(const v1::StatusResponse& status) {
  return absl::StrCat(FormatBytes(status.disk_free_bytes()), " free of ",
                      FormatBytes(status.disk_bytes()));
}

std::string DescribeLog(const v1::StatusResponse& status) {
  return absl::StrCat(FormatCount(status.segment_count(), "segment", "segments"), ", ",
                      FormatBytes(status.log_bytes()), "; LSN ", FormatCount(status.appended_lsn()),
                      " written, ", FormatCount(status.durable_lsn()), " durable");
}

// "3 MiB written as 1 MiB (33 %)"
std::string DescribeValues(const v1::StatusResponse& status) {
  std::string text = absl::StrCat(FormatBytes(status.raw_value_bytes()), " written as ",
                                  FormatBytes(status.stored_value_bytes()));
  if (status.raw_value_bytes() > 0) {
    const double ratio = static_cast<double>(status.stored_value_bytes()) /
                         static_cast<double>(status.raw_value_bytes());
    absl::StrAppendFormat(&text, " (%.0f %%)", 100 * ratio);
  }
  return text;
}

// "8 MiB dead, 1 MiB to be freed, 3 segments compacted, write amplification 1.25"
std::string DescribeSpace(const v1::StatusResponse& status) {
  std::string text = absl::StrCat(FormatBytes(status.dead_bytes()), " dead, ");
  if (status.expired_bytes() > 0) {
    absl::StrAppend(&text, FormatBytes(status.expired_bytes()), " expired, ");
  }
  absl::StrAppend(&text, FormatBytes(status.compaction_debt_bytes()), " to be freed, ",
                  FormatCount(status.compacted_segment_count(), "segment", "segments"),
                  " compacted");
  if (status.failed_segment_count() > 0) {
    absl::StrAppend(&text, ", ", FormatCount(status.failed_segment_count()),
                    " left alone as damaged");
  }
  if (status.appended_bytes() > 0) {
    const double amplification =
        static_cast<double>(status.appended_bytes() + status.copied_bytes()) /
        static_cast<double>(status.appended_bytes());
    absl::StrAppendFormat(&text, ", write amplification %.2f", amplification);
  }
  return text;
}

// "3 MiB read, 2 passes; damaged: 1 place with 1 key; 1 tree bucket hashed anew"
std::string DescribeScrub(const v1::StatusResponse& status) {
  std::string text = absl::StrCat(FormatBytes(status.scrubbed_bytes()), " read, ",
                                  FormatCount(status.scrub_pass_count(), "pass", "passes"));
  if (status.scrub_damaged_count() + status.scrub_damaged_key_count() > 0) {
    absl::StrAppend(&text,
                    "; damaged: ", FormatCount(status.scrub_damaged_count(), "place", "places"),
                    " with ", FormatCount(status.scrub_damaged_key_count(), "key", "keys"));
  }
  if (status.tree_difference_count() > 0) {
    absl::StrAppend(&text, "; ",
                    FormatCount(status.tree_difference_count(), "tree bucket", "tree buckets"),
                    " hashed anew");
  }
  return text;
}

// "5 MiB of 1 GiB"
std::string DescribeMemory(const v1::StatusResponse& status) {
  return absl::StrCat(
      FormatBytes(status.memory_bytes()), " of ",
      status.memory_limit_bytes() == 0 ? "no limit" : FormatBytes(status.memory_limit_bytes()));
}

std::string DescribeMemoryParts(const v1::StatusResponse& status) {
  return absl::StrCat(DescribeMemory(status), ": KeyDir ", FormatBytes(status.keydir_bytes()),
                      ", Merkle tree ", FormatBytes(status.tree_bytes()), ", value cache ",
                      FormatBytes(status.value_cache_bytes()), ", filters of runs ",
                      FormatBytes(status.run_memory_bytes()), ", checkpoint ",
                      FormatBytes(status.checkpoint_memory_bytes()));
}

std::string DescribeForecast(const v1::StatusResponse& status) {
  const v1::MemoryForecast& forecast = status.memory_forecast();
  std::string text = absl::StrCat(
      "at 10 times the keys (", FormatCount(forecast.key_count()),
      "): ", FormatBytes(forecast.all_hot_bytes()), " with all of them in memory: KeyDir ",
      FormatBytes(forecast.keydir_bytes()), ", Merkle tree ", FormatBytes(forecast.tree_bytes()),
      ", value cache ", FormatBytes(forecast.value_cache_bytes()), ", filters of runs ",
      FormatBytes(forecast.run_memory_bytes()));
  if (status.memory_limit_bytes() == 0) return text;
  const std::string limit = FormatBytes(status.memory_limit_bytes());
  if (forecast.hot_share() >= 1) {
    absl::StrAppend(&text, "; the limit of ", limit, " has room for all");
  } else {
    absl::StrAppendFormat(&text, "; the limit of %s has room for %.0f %% of the keys", limit,
                          100 * forecast.hot_share());
  }
  if (forecast.memory_bytes() > status.memory_limit_bytes()) {
    absl::StrAppend(&text, ", and is too small: at least ", FormatBytes(forecast.memory_bytes()),
                    " would be taken");
  }
  return text;
}

// "12 keys in memory (68.0 B each), 345 on disk alone"
std::string DescribeIndex(const v1::StatusResponse& status) {
  return absl::StrCat(
      FormatCount(status.hot_key_count(), "key", "keys"), " in memory (",
      absl::StrFormat("%.1f B each", status.memory_forecast().keydir_bytes_per_key()), "), ",
      FormatCount(status.cold_key_count()), " on disk alone");
}

// "...; 500 entries in 2 runs of 44 KiB (1.6 B of memory each); tree 2.4 B a key; a start would
// read 8 MiB of the log"
std::string DescribeIndexParts(const v1::StatusResponse& status) {
  const v1::MemoryForecast& forecast = status.memory_forecast();
  return absl::StrCat(
      DescribeIndex(status), "; ", FormatCount(status.run_entry_count(), "entry", "entries"),
      " in ", FormatCount(status.run_count(), "run", "runs"), " of ",
      FormatBytes(status.run_bytes()),
      absl::StrFormat(" (%.1f B of memory each); tree %.1f B a key; a start would read ",
                      forecast.run_bytes_per_key(), forecast.tree_bytes_per_key()),
      FormatBytes(status.replay_bytes()), " of the log");
}

// "by an index of keys: 1 MiB, and 16 KiB of memory"
std::string DescribeLists(const v1::StatusResponse& status) {
  if (!status.has_key_index()) return "by a search through all keys";
  if (status.key_index_share() < 1) {
    return absl::StrCat("by a search through all keys, until their index is built (",
                        static_cast<int>(100 * status.key_index_share()), " %)");
  }
  return absl::StrCat("by an index of keys: ", FormatBytes(status.key_index_bytes()), ", and ",
                      FormatBytes(status.key_index_memory_bytes()), " of memory");
}

void AddRepairRows(const v1::RepairStats& repair, Table& table) {
  std::string repairs = FormatCount(repair.session_count(), "repair", "repairs");
  if (repair.failed_session_count() > 0) {
    absl::StrAppend(&repairs, " and ", FormatCount(repair.failed_session_count()), " failed");
  }
  table.AddRow(
      {"repair", absl::StrCat(repairs, ", ",
                              FormatCount(repair.round_trip_count(), "round trip", "round trips"),
                              ", ", FormatBytes(repair.metadata_bytes()), " of metadata")});
  std::string records = absl::StrCat(
      DescribeRecords("fetched", repair.received_record_count(), repair.received_record_bytes()),
      ", ", DescribeRecords("sent", repair.sent_record_count(), repair.sent_record_bytes()));
  if (repair.held_back_record_count() > 0) {
    absl::StrAppend(&records, ", held back ", FormatCount(repair.held_back_record_count()),
                    " from the future");
  }
  table.AddRow({"", records});
}

// In short, only what is out of the ordinary.
void AddReplicationRows(const v1::ReplicationStatus& replication, Detail detail, Table& table) {
  const bool all = detail == Detail::kAll;
  if (all || replication.write_level() > v1::LEVEL_ONE) {
    table.AddRow({"level", absl::StrCat(LevelName(replication.write_level()),
                                        ", for writes that name none")});
  }
  if (replication.catching_up()) table.AddRow({"catch-up", "under way"});
  if (all || replication.watcher_count() > 0) {
    table.AddRow({"watchers", FormatCount(replication.watcher_count())});
  }
  if (!all) return;
  table.AddRow({"faults", FormatCount(replication.fault_count())});
  for (const v1::Fault& fault : replication.faults()) {
    table.AddRow({"", absl::StrCat(VersionText(fault.version()), " ", Escape(fault.key()))});
  }
}

// The rows that whoever looks for a cause wants.
void AddDetails(const v1::StatusResponse& status, Table& table) {
  table.AddRow({"log", DescribeLog(status)});
  table.AddRow({"io", Escape(status.io_path())});
  table.AddRow({"reads", Escape(status.read_many())});
  table.AddRow({"writes", Escape(status.log_writes())});
  table.AddRow({"values", DescribeValues(status)});
  table.AddRow({"space", DescribeSpace(status)});
  if (status.has_collection()) table.AddRow({"floor", DescribeFloor(status.collection())});
  table.AddRow({"scrub", DescribeScrub(status)});
  table.AddRow({"memory", DescribeMemoryParts(status)});
  table.AddRow({"forecast", DescribeForecast(status)});
  table.AddRow({"index", DescribeIndexParts(status)});
  table.AddRow({"lists", DescribeLists(status)});
  table.AddRow(
      {"cache", absl::StrCat(FormatCount(status.value_cache_hit_count(), "hit", "hits"), ", ",
                             FormatCount(status.value_cache_miss_count(), "miss", "misses"))});
  AddRepairRows(status.repair(), table);
  const v1::PushStats& push = status.push();
  table.AddRow(
      {"push", absl::StrCat("sent ", FormatCount(push.pushed_record_count(), "record", "records"),
                            ", dropped ", FormatCount(push.dropped_record_count()), ", received ",
                            FormatCount(push.received_record_count()))});
  table.AddRow({"network",
                absl::StrCat(FormatCount(status.connection_count(), "connection", "connections"),
                             ", room for ", FormatCount(status.connection_room_count()), " more")});
  if (status.clock_ms() != 0) {
    const absl::Time clock = absl::FromUnixMillis(static_cast<int64_t>(status.clock_ms()));
    table.AddRow({"clock", DescribeTime(clock)});
  }
  table.AddRow({"HLC", absl::StrCat(DescribeTime(base::TimeFromHlc(status.hlc())), " (",
                                    FormatId(status.hlc()), ")")});
  if (!status.cluster_name().empty()) table.AddRow({"cluster", Escape(status.cluster_name())});
  table.AddRow({"ids", absl::StrCat("node ", FormatId(status.node_id()), ", actor ",
                                    FormatId(status.actor()))});
  absl::string_view title = "recovery";
  for (const std::string& line : status.recovery()) {
    table.AddRow({std::string(title), Escape(line)});
    title = "";
  }
}

Json RepairJson(const v1::RepairStats& repair) {
  Json json;
  json["session_count"] = repair.session_count();
  json["failed_session_count"] = repair.failed_session_count();
  json["round_trip_count"] = repair.round_trip_count();
  json["metadata_bytes"] = repair.metadata_bytes();
  json["received_record_count"] = repair.received_record_count();
  json["received_record_bytes"] = repair.received_record_bytes();
  json["sent_record_count"] = repair.sent_record_count();
  json["sent_record_bytes"] = repair.sent_record_bytes();
  json["held_back_record_count"] = repair.held_back_record_count();
  json["pass_count"] = repair.pass_count();
  return json;
}

Json ReplicationJson(const v1::ReplicationStatus& replication) {
  Json json;
  json["write_level"] = LevelName(replication.write_level());
  json["vote_problem"] = replication.vote_problem();
  json["quorum_problem"] = replication.quorum_problem();
  json["marks_problem"] = replication.marks_problem();
  json["catching_up"] = replication.catching_up();
  json["fault_count"] = replication.fault_count();
  json["faults"] = Json::array();
  for (const v1::Fault& fault : replication.faults()) {
    Json one;
    AddKey(fault.key(), one);
    one["version"] = VersionText(fault.version());
    json["faults"].push_back(one);
  }
  json["watcher_count"] = replication.watcher_count();
  return json;
}

Json ForecastJson(const v1::MemoryForecast& forecast) {
  Json json;
  json["key_count"] = forecast.key_count();
  json["keydir_bytes_per_key"] = forecast.keydir_bytes_per_key();
  json["run_bytes_per_key"] = forecast.run_bytes_per_key();
  json["tree_bytes_per_key"] = forecast.tree_bytes_per_key();
  json["keydir_bytes"] = forecast.keydir_bytes();
  json["run_memory_bytes"] = forecast.run_memory_bytes();
  json["tree_bytes"] = forecast.tree_bytes();
  json["value_cache_bytes"] = forecast.value_cache_bytes();
  json["all_hot_bytes"] = forecast.all_hot_bytes();
  json["hot_share"] = forecast.hot_share();
  json["memory_bytes"] = forecast.memory_bytes();
  return json;
}

Json PushJson(const v1::PushStats& push) {
  Json json;
  json["pushed_record_count"] = push.pushed_record_count();
  json["dropped_record_count"] = push.dropped_record_count();
  json["received_record_count"] = push.received_record_count();
  return json;
}

void AddDamagedKeys(const v1::StatusResponse& status, Json& json) {
  json["damaged_key_count"] = status.damaged_key_count();
  json["damaged_keys"] = Json::array();
  for (const std::string& key : status.damaged_keys()) json["damaged_keys"].push_back(Escape(key));
}

void AddScrub(const v1::StatusResponse& status, Json& json) {
  json["scrubbed_bytes"] = status.scrubbed_bytes();
  json["scrub_pass_count"] = status.scrub_pass_count();
  json["scrub_damaged_count"] = status.scrub_damaged_count();
  json["scrub_damaged_key_count"] = status.scrub_damaged_key_count();
  json["tree_difference_count"] = status.tree_difference_count();
}

void AddKeyIndex(const v1::StatusResponse& status, Json& json) {
  json["has_key_index"] = status.has_key_index();
  json["key_index_share"] = status.key_index_share();
  json["key_index_bytes"] = status.key_index_bytes();
  json["key_index_memory_bytes"] = status.key_index_memory_bytes();
}

void AddCertificates(const v1::StatusResponse& status, Json& json) {
  json["certificate_expires_at_ms"] = status.certificate_expires_at_ms();
  json["certificate_problem"] = status.certificate_problem();
  json["certificate_issuer"] = status.certificate_issuer();
  json["authorities"] =
      std::vector<std::string>(status.authorities().begin(), status.authorities().end());
  json["tls_directory_problem"] = status.tls_directory_problem();
}

// What the node does not tell is null.
void AddCluster(const v1::StatusResponse& status, Json& json) {
  json["conditions"] = ConditionsJson(status.conditions());
  json["newcomer_count"] = status.newcomer_count();
  json["replication"] = status.has_replication() ? ReplicationJson(status.replication()) : Json();
  json["epoch"] = status.has_epoch() ? EpochJson(status.epoch()) : Json();
  json["collection"] = status.has_collection() ? CollectionJson(status.collection()) : Json();
}

void AddBackups(const v1::StatusResponse& status, Json& json) {
  const v1::BackupStatus& backup = status.backup();
  const v1::RestoreStatus& restore = status.restore();
  json["backup"] = status.has_backup()
                       ? Json{{"problem", backup.problem()}, {"last_at_ms", backup.last_at_ms()}}
                       : Json();
  json["restore"] = status.has_restore()
                        ? Json{{"snapshot_at_ms", restore.snapshot_at_ms()},
                               {"deleted_key_count", restore.deleted_key_count()},
                               {"replaced_key_count", restore.replaced_key_count()}}
                        : Json();
  json["host_name"] = status.host_name();
}

// "the last of this node was 3 h 5 min ago"
std::string DescribeBackup(const v1::StatusResponse& status) {
  const uint64_t last_at_ms = status.backup().last_at_ms();
  const uint64_t age_ms = std::max(status.clock_ms(), last_at_ms) - last_at_ms;
  const std::string last = last_at_ms == 0
                               ? "none of this node since it started"
                               : absl::StrCat("the last of this node was ",
                                              DescribeDuration(absl::Milliseconds(age_ms)), " ago");
  return status.backup().problem().empty() ? last : absl::StrCat(last, "; it refuses one now");
}

std::string DescribeCertificate(const v1::StatusResponse& status) {
  if (status.certificate_expires_at_ms() <= status.clock_ms()) return "the certificate has ended";
  const uint64_t left_ms = status.certificate_expires_at_ms() - status.clock_ms();
  return absl::StrCat("the certificate ends in ", DescribeDuration(absl::Milliseconds(left_ms)));
}

void AddServices(const v1::StatusResponse& status, Json& json) {
  json["mirrors"] = MirrorsJson(status.mirrors());
  json["redis"] = status.has_redis() ? RedisJson(status.redis()) : Json();
}

}  // namespace

std::string RootText(const v1::RootResponse& roots, const Verdict& verdict, Detail detail,
                     Colors colors) {
  Table table({{"NODE"}, {"ENDPOINT"}, {"KEYS", Align::kRight}, {"ROOT"}});
  for (const v1::RootResponse::NodeRoot& node : roots.nodes()) {
    std::string keys(kEmptyCell);
    std::string root = IsSettling(node) ? "settling" : "unreachable";
    if (node.reachable()) {
      keys = FormatCount(node.key_count());
      root = detail == Detail::kAll ? absl::BytesToHexString(node.root()) : ShortRoot(node.root());
    }
    table.AddRow({TextCell(node.name()), Escape(node.endpoint()), keys, root});
  }
  // Writes under way are neither good nor bad.
  if (verdict.agreement == Agreement::kMoving) colors = Colors::kOff;
  const Tone tone = verdict.agrees() ? Tone::kGood : Tone::kWarning;
  return absl::StrCat(Paint(verdict.text, tone, colors), "\n\n", table.Render());
}

Json RootJson(const v1::RootResponse& roots, const Verdict& verdict) {
  Json json;
  json["converged"] = verdict.converged();
  json["nodes"] = Json::array();
  for (const v1::RootResponse::NodeRoot& node : roots.nodes()) {
    Json member;
    member["name"] = node.name();
    member["endpoint"] = node.endpoint();
    member["root"] = absl::BytesToHexString(node.root());
    member["keys"] = node.key_count();
    member["reachable"] = node.reachable();
    if (!node.reachable()) member["error"] = node.error();
    if (IsSettling(node)) member["settling"] = true;
    json["nodes"].push_back(member);
  }
  const bool is_recent = verdict.agreement == Agreement::kRecent;
  if (is_recent || verdict.agreement == Agreement::kMoving) json["writes_under_way"] = true;
  if (is_recent) json["agreed_ms_ago"] = roots.agreed_ms_ago();
  return json;
}

std::string HealthText(const Health& health, Colors colors) {
  const Tone tone = health.tasks.empty() ? Tone::kGood : Tone::kWarning;
  const std::string summary = Wrap(health.summary);
  std::string text = absl::StrCat(Paint(absl::StripSuffix(summary, "\n"), tone, colors), "\n",
                                  health.tasks.empty() ? "nothing to do\n" : "to do:\n");
  for (const std::string& task : health.tasks) absl::StrAppend(&text, Wrap(task, "- "));
  if (!health.remarks.empty()) absl::StrAppend(&text, "to know:\n");
  for (const std::string& remark : health.remarks) absl::StrAppend(&text, Wrap(remark, "- "));
  return text;
}

std::string StatusTable(const v1::StatusResponse& status, Detail detail) {
  Table table({{}, {}});
  table.AddRow({"node", Escape(status.node_name())});
  table.AddRow({"endpoint", Escape(status.endpoint())});
  if (status.has_redis()) table.AddRow({"redis", DescribeRedis(status.redis())});
  if (!status.redis().group().empty()) table.AddRow({"group", DescribeRedisGroup(status.redis())});
  const absl::Duration uptime = absl::Milliseconds(static_cast<int64_t>(status.uptime_ms()));
  table.AddRow({"up", DescribeDuration(uptime)});
  table.AddRow({"version", Escape(status.program_version())});
  if (status.epoch().number() > 0 || (status.has_epoch() && detail == Detail::kAll)) {
    table.AddRow({"epoch", DescribeEpoch(status.epoch())});
  }
  if (const std::string& leader = status.epoch().leader(); !leader.empty()) {
    table.AddRow({"leader", absl::StrCat(Escape(leader), ", for calls at level serial")});
  }
  table.AddRow({"keys", DescribeKeys(status)});
  for (const v1::MirrorStatus& mirror : status.mirrors()) {
    table.AddRow(
        {mirror.uploads() ? "upload" : "download",
         absl::StrCat(Escape(mirror.prefix()), " is ", DescribeMirror(mirror, status.clock_ms()))});
  }
  table.AddRow({"data", Escape(status.data_directory())});
  if (status.disk_bytes() > 0) table.AddRow({"disk", DescribeDisk(status)});
  table.AddRow({"sync", Escape(status.sync_policy())});
  if (status.certificate_expires_at_ms() > 0) table.AddRow({"tls", DescribeCertificate(status)});
  if (status.has_backup()) table.AddRow({"backup", DescribeBackup(status)});
  if (status.has_replication()) AddReplicationRows(status.replication(), detail, table);
  if (detail == Detail::kAll) {
    AddDetails(status, table);
  } else {
    table.AddRow({"memory", DescribeMemory(status)});
    if (status.cold_key_count() > 0) table.AddRow({"index", DescribeIndex(status)});
    if (status.has_key_index() && status.key_index_share() < 1) {
      table.AddRow({"lists", DescribeLists(status)});
    }
  }
  return table.Render();
}

Json StatusJson(const v1::StatusResponse& status) {
  Json json;
  json["node_name"] = status.node_name();
  json["endpoint"] = status.endpoint();
  json["node_id"] = FormatId(status.node_id());
  json["actor"] = FormatId(status.actor());
  json["data_directory"] = status.data_directory();
  json["io_path"] = status.io_path();
  json["read_many"] = status.read_many();
  json["log_writes"] = status.log_writes();
  json["connection_count"] = status.connection_count();
  json["connection_room_count"] = status.connection_room_count();
  json["sync_policy"] = status.sync_policy();
  json["key_count"] = status.key_count();
  json["expired_key_count"] = status.expired_key_count();
  json["tombstone_count"] = status.tombstone_count();
  AddDamagedKeys(status, json);
  json["segment_count"] = status.segment_count();
  json["log_bytes"] = status.log_bytes();
  json["keydir_bytes"] = status.keydir_bytes();
  json["value_cache_bytes"] = status.value_cache_bytes();
  json["value_cache_hit_count"] = status.value_cache_hit_count();
  json["value_cache_miss_count"] = status.value_cache_miss_count();
  json["tree_bytes"] = status.tree_bytes();
  json["uptime_ms"] = status.uptime_ms();
  json["hlc"] = FormatId(status.hlc());
  json["appended_lsn"] = status.appended_lsn();
  json["durable_lsn"] = status.durable_lsn();
  json["recovery"] = Json::array();
  for (const std::string& line : status.recovery()) json["recovery"].push_back(line);
  json["repair"] = RepairJson(status.repair());
  json["push"] = PushJson(status.push());
  json["program_version"] = status.program_version();
  json["raw_value_bytes"] = status.raw_value_bytes();
  json["stored_value_bytes"] = status.stored_value_bytes();
  json["memory_bytes"] = status.memory_bytes();
  json["memory_limit_bytes"] = status.memory_limit_bytes();
  json["run_memory_bytes"] = status.run_memory_bytes();
  json["checkpoint_memory_bytes"] = status.checkpoint_memory_bytes();
  json["cold_key_count"] = status.cold_key_count();
  json["hot_key_count"] = status.hot_key_count();
  json["run_count"] = status.run_count();
  json["run_entry_count"] = status.run_entry_count();
  json["run_bytes"] = status.run_bytes();
  json["replay_bytes"] = status.replay_bytes();
  json["dead_bytes"] = status.dead_bytes();
  json["expired_bytes"] = status.expired_bytes();
  json["compaction_debt_bytes"] = status.compaction_debt_bytes();
  json["compacted_segment_count"] = status.compacted_segment_count();
  json["failed_segment_count"] = status.failed_segment_count();
  json["appended_bytes"] = status.appended_bytes();
  json["copied_bytes"] = status.copied_bytes();
  AddScrub(status, json);
  json["memory_forecast"] = ForecastJson(status.memory_forecast());
  json["settling_bucket_count"] = status.settling_bucket_count();
  json["bucket_count"] = status.bucket_count();
  json["key_count_is_settling"] = status.key_count_is_settling();
  json["clock_ms"] = status.clock_ms();
  json["clock_error_ms"] = status.clock_error_ms();
  json["clock_problem"] = status.clock_problem();
  json["cluster_name"] = status.cluster_name();
  json["disk_free_bytes"] = status.disk_free_bytes();
  json["disk_bytes"] = status.disk_bytes();
  AddKeyIndex(status, json);
  AddCertificates(status, json);
  AddCluster(status, json);
  AddBackups(status, json);
  AddServices(status, json);
  return json;
}

}  // namespace slipstream::cli
