// The command INFO, with the fields that clients, `redis-cli --stat` and exporters read.

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "base/program_version.h"
#include "node/redis/commands/command.h"
#include "node/redis/commands/errors.h"
#include "node/redis/commands/rights.h"
#include "node/redis/commands/sentinel.h"

namespace slipstream::node::redis {
namespace {

struct InfoField {
  absl::string_view name;
  absl::AlphaNum value;
};

std::string LinesOf(std::initializer_list<InfoField> fields) {
  std::string lines;
  for (const InfoField& field : fields)
    absl::StrAppend(&lines, field.name, ":", field.value, "\r\n");
  return lines;
}

std::string ServerSection(const Call& call) {
  const ProcessFigures process = call.shared.process();
  return LinesOf({{"redis_version", kRedisVersion},
                  {"slipstream_version", base::kProgramVersion},
                  {"redis_mode", "standalone"},
                  {"arch_bits", 64},
                  {"process_id", process.id},
                  {"tcp_port", process.port},
                  {"uptime_in_seconds", absl::ToInt64Seconds(process.uptime)},
                  {"uptime_in_days", absl::ToInt64Hours(process.uptime) / 24}});
}

std::string ClientsSection(const Call& call) {
  return LinesOf(
      {{"connected_clients", call.shared.counts.connection_count.load()}, {"blocked_clients", 0}});
}

std::string MemorySection(const Call& call) {
  const uint64_t bytes = call.shared.process().resident_bytes;
  return LinesOf({{"used_memory", bytes},
                  {"used_memory_human", absl::StrFormat("%.2fM", bytes / 0x1p20)},
                  {"used_memory_rss", bytes},
                  {"maxmemory", 0},
                  {"maxmemory_policy", "noeviction"}});
}

// A node forks no process to save its keys.
std::string PersistenceSection(const Call&) {
  return LinesOf({{"loading", 0},
                  {"rdb_bgsave_in_progress", 0},
                  {"aof_enabled", 1},
                  {"aof_rewrite_in_progress", 0}});
}

std::string StatsSection(const Call& call) {
  const PortCounts& counts = call.shared.counts;
  return LinesOf({{"total_connections_received", counts.accepted_count.load()},
                  {"total_commands_processed", counts.command_count.load()},
                  {"total_error_replies", counts.error_count.load()},
                  {"total_net_input_bytes", counts.received_bytes.load()},
                  {"total_net_output_bytes", counts.sent_bytes.load()},
                  {"keyspace_hits", counts.hit_count.load()},
                  {"keyspace_misses", counts.miss_count.load()},
                  {"evicted_keys", 0}});
}

std::string ReplicationSection(const Call& call) { return ReplicationLines(call.shared); }

std::string CpuSection(const Call& call) {
  const ProcessFigures process = call.shared.process();
  const auto seconds = [](absl::Duration time) {
    return absl::StrFormat("%.6f", absl::ToDoubleSeconds(time));
  };
  return LinesOf({{"used_cpu_sys", seconds(process.system_time)},
                  {"used_cpu_user", seconds(process.user_time)}});
}

std::string ClusterSection(const Call&) { return LinesOf({{"cluster_enabled", 0}}); }

std::string KeyspaceSection(const Call& call) {
  const Shared& shared = call.shared;
  // Clients ask for INFO when they connect, so it must not fail.
  if (call.keys.update().may_wait()) {
    if (const absl::Status status = shared.census.Advance(*shared.service, *shared.rules);
        !status.ok())
      shared.notices.Add("INFO of the Redis port could not count the keys: " + CauseOf(status),
                         shared.Now());
  }
  std::string lines;
  for (const auto& [number, count] : shared.census.counts()) {
    const std::string& prefix = shared.rules->databases().at(number);
    if (count.key_count == 0 || !CheckMayUsePrefix(*call.client.user, prefix, Access::kRead).ok())
      continue;
    absl::StrAppendFormat(&lines, "db%d:keys=%d,expires=%d,avg_ttl=%.0f\r\n", number,
                          count.key_count, count.expiring_count,
                          count.ttl_ms_sum / std::max<uint64_t>(1, count.expiring_count));
  }
  return lines;
}

constexpr std::pair<absl::string_view, std::string (*)(const Call&)> kInfoSections[] = {
    {"Server", ServerSection},     {"Clients", ClientsSection},
    {"Memory", MemorySection},     {"Persistence", PersistenceSection},
    {"Stats", StatsSection},       {"Replication", ReplicationSection},
    {"CPU", CpuSection},           {"Cluster", ClusterSection},
    {"Keyspace", KeyspaceSection},
};

absl::Status Info(const Call& call) {
  const auto names = [&call](absl::string_view name) {
    return std::any_of(call.words.begin(), call.words.end(), [name](absl::string_view word) {
      return absl::EqualsIgnoreCase(word, name);
    });
  };
  const bool wants_all =
      call.words.size() == 1 || names("all") || names("default") || names("everything");
  std::vector<std::string> sections;
  for (const auto& [name, lines_of] : kInfoSections) {
    if (wants_all || names(name))
      sections.push_back(absl::StrCat("# ", name, "\r\n", lines_of(call)));
  }
  call.reply.Verbatim(absl::StrJoin(sections, "\r\n"));
  return absl::OkStatus();
}

constexpr CommandSpec kInfoCommands[] = {{"info", -1, Info, Access::kRead, KeyWords::kNone}};

}  // namespace

absl::Span<const CommandSpec> InfoCommands() { return kInfoCommands; }

}  // namespace slipstream::node::redis
