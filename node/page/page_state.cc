#include "node/page/page_state.h"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "base/duration_histogram.h"
#include "base/error_reason.h"
#include "base/program_version.h"
#include "gossip/condition.h"
#include "gossip/contact.h"
#include "merkle/tree.h"
#include "nlohmann/json.hpp"
#include "node/calls/call_metrics.h"
#include "node/calls/method.h"
#include "node/edge/edge_grants.h"
#include "node/edge/fleet.h"
#include "node/edge/mirror_status.h"
#include "node/edge/rollouts.h"
#include "node/peer/own_address.h"
#include "node/redis/port/port.h"
#include "node/replica/cluster_view.h"
#include "node/replica/epoch_view.h"
#include "node/report/condition_board.h"
#include "node/report/epoch_status.h"
#include "node/report/redis_report.h"
#include "node/store/key_totals.h"
#include "node/threads/disk_space.h"
#include "node/threads/real_clock.h"
#include "slipstream/v1/admin.pb.h"
#include "storage/engine.h"
#include "storage/engine_stats.h"

namespace slipstream::node {
namespace {

using Json = nlohmann::json;

// Times are sent as ages: the browser's clock is not the node's.
template <typename Time>
Json MillisecondsSince(const absl::optional<Time>& then, Time now) {
  if (!then.has_value()) return nullptr;
  return std::max<int64_t>(0, absl::ToInt64Milliseconds(now - *then));
}

Json RepairJson(const ShardRepair& repair) {
  if (repair.shards.none()) return nullptr;
  return {{"shard_count", repair.shards.count()},
          {"healed_count", repair.healed_count},
          {"ended_ms_ago", MillisecondsSince(repair.ended_at, SteadyNow())}};
}

const char* RoleName(gossip::MemberRole role) {
  if (!gossip::IsSeated(role)) return "outside";
  if (role == gossip::MemberRole::kVoter) return "voter";
  return role == gossip::MemberRole::kJoining ? "joining" : "non-voter";
}

const char* PhaseName(MemberPhase phase) {
  switch (phase) {
    case MemberPhase::kReady:
      return "ready";
    case MemberPhase::kTransferring:
      return "transferring";
    case MemberPhase::kRecovering:
      return "recovering";
    case MemberPhase::kStale:
      return "stale";
    case MemberPhase::kUnknown:
      break;
  }
  return "unknown";
}

Json SeatJson(gossip::MemberRole role, MemberPhase phase) {
  return {{"role", RoleName(role)}, {"phase", PhaseName(phase)}};
}

Json CollectionJson(const v1::CollectionStatus& collection) {
  Json holders = Json::array();
  for (const v1::CollectionStatus::Holder& holder : collection.holders()) {
    holders.push_back({{"name", holder.name()},
                       {"away_ms", holder.has_away_ms() ? Json(holder.away_ms()) : Json()}});
  }
  return {{"waiting_count", collection.waiting_key_count()},
          {"grace_ms", collection.grace_ms()},
          {"holders", holders}};
}

Json MemberJson(const Survey::Member& member) {
  const MemberState& state = member.state;
  const absl::optional<NodeSummary>& summary = state.summary;
  const absl::Time now = WallNow();
  std::string shards;
  for (const ShardState shard : member.shards) shards.push_back(static_cast<char>(shard));
  return {{"endpoint", state.endpoint},
          {"name", summary.has_value() ? summary->name : state.member_name},
          {"seat", SeatJson(state.role, state.phase)},
          {"reachable", state.reachable},
          {"settling", summary.has_value() && summary->settling},
          {"key_count", summary.has_value() ? Json(summary->found_count()) : Json()},
          {"expired_count", summary.has_value() ? summary->expired_count : 0},
          {"seen_ms_ago", MillisecondsSince(state.last_seen, now)},
          {"agreed_ms_ago", MillisecondsSince(state.last_agreed_at, now)},
          {"differs_for_ms", MillisecondsSince(state.differs_since, now)},
          {"error", std::string(state.error.message())},
          {"comparison_error", std::string(member.comparison_error.message())},
          {"repair_error", std::string(state.repair_error.message())},
          {"held_back_count", state.held_back_record_count},
          {"shards", shards},
          {"repair", RepairJson(member.repair)}};
}

std::vector<std::string> Problems(const Serving& serving, const ClusterView& cluster) {
  std::vector<std::string> problems;
  const NodeConditions found = serving.conditions->Look();
  for (const gossip::Condition& each : found.own.conditions) {
    if (TraitsOf(each.kind).urgency != gossip::ConditionTraits::Urgency::kTask) continue;
    std::string text = Describe(each);
    text[0] = absl::ascii_toupper(text[0]);
    problems.push_back(std::move(text));
  }
  for (const std::string& problem : cluster.epoch.problems) {
    problems.push_back(absl::StrCat("Check the members: ", problem));
  }
  for (const Newcomer& newcomer : cluster.newcomers) {
    problems.push_back(absl::StrCat(
        newcomer.name, " calls this node but is not a member: stop it, or run `slipctl member add ",
        newcomer.endpoint, "`."));
  }
  for (const std::string& problem : RedisProblems(serving)) problems.push_back(problem);
  for (const MirrorReport& mirror : MirrorsOf(serving)) {
    if (mirror.problem.ok()) continue;
    problems.push_back("A mirror of this node is held up: `slipctl status` says why.");
    break;
  }
  return problems;
}

Json TrafficJson(const Serving& serving, const RepairStats& repair) {
  uint64_t operation_count = 0;
  base::DurationCounts durations;
  for (size_t i = 0; i < kMethods.size(); ++i) {
    if (kMethods[i].service != "KvService") continue;
    const CallMetrics::Totals totals = serving.records->metrics.Read(static_cast<Method>(i));
    operation_count += totals.operation_count;
    durations.Add(totals.durations);
  }
  if (serving.redis != nullptr) {
    operation_count += serving.redis->counts().command_count;
    durations.Add(serving.redis->counts().turn_durations.Read());
  }
  std::vector<int64_t> bounds_us;
  for (const absl::Duration bound : base::kLatencyBounds) {
    bounds_us.push_back(absl::ToInt64Microseconds(bound));
  }
  return {{"operation_count", operation_count},
          {"peer_record_count",
           serving.replica->push_stats().received_record_count + repair.received_record_count},
          {"latency_bounds_us", bounds_us},
          {"latency_counts", durations.counts}};
}

Json ResidentBytes() {
  std::ifstream statm("/proc/self/statm");
  uint64_t virtual_pages = 0;
  uint64_t resident_pages = 0;
  if (!(statm >> virtual_pages >> resident_pages)) return nullptr;
  return resident_pages * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
}

Json MemoryJson(Replica& replica, const storage::EngineStats& stats) {
  return {{"used_bytes", stats.memory_bytes},
          {"limit_bytes", replica.options().storage.memory_limit_bytes},
          {"keydir_bytes", stats.keydir_bytes},
          {"value_cache_bytes", stats.value_cache_bytes},
          {"resident_bytes", ResidentBytes()}};
}

Json DiskJson(const Serving& serving, const storage::EngineStats& stats) {
  const absl::optional<DiskSpace> space = FindDiskSpace(*serving.replica, serving.data_directory);
  return {{"log_bytes", stats.log_bytes},
          {"dead_bytes", stats.dead_bytes},
          {"index_bytes", stats.run_bytes + stats.key_index_bytes},
          {"free_bytes", space.has_value() ? Json(space->free_bytes) : Json()},
          {"size_bytes", space.has_value() ? Json(space->disk_bytes) : Json()}};
}

// Without their problems, which name keys.
Json EdgesJson(Fleet& fleet) {
  const absl::StatusOr<v1::ListEdgesResponse> listed = fleet.List();
  if (!listed.ok()) return nullptr;
  Json edges = Json::array();
  for (const v1::EdgeStatus& edge : listed->edges()) {
    const absl::optional<absl::Time> seen_at =
        absl::FromUnixMillis(static_cast<int64_t>(edge.seen_at_ms()));
    edges.push_back({{"name", edge.name()},
                     {"connected", edge.connected()},
                     {"agrees", edge.agrees()},
                     {"state", EdgeStateName(edge.state())},
                     {"seen_ms_ago", MillisecondsSince(seen_at, WallNow())}});
  }
  return edges;
}

Json RolloutsJson(Fleet& fleet, const Identity* viewer) {
  absl::StatusOr<v1::ListRolloutsResponse> listed = fleet.ListRollouts("");
  if (!listed.ok()) return nullptr;
  if (viewer != nullptr) ConcealOutput(viewer->role, viewer->grants, *listed);
  Json rollouts = Json::array();
  for (const v1::Rollout& rollout : listed->rollouts()) {
    Json hosts = Json::array();
    for (const v1::FolderHost& host : rollout.hosts()) {
      const bool refuses = host.state() == v1::HOST_STATE_REFUSES;
      hosts.push_back({{"name", host.name()},
                       {"state", HostStateName(host.state())},
                       {"number", host.report().number()},
                       {"error", refuses ? host.report().error() : ""},
                       {"output", refuses ? host.report().output() : ""}});
    }
    rollouts.push_back({{"prefix", absl::CHexEscape(rollout.prefix())}, {"hosts", hosts}});
  }
  return rollouts;
}

const char* MirrorPhaseName(MirrorPhase phase) {
  switch (phase) {
    case MirrorPhase::kCatchingUp:
      return "catching_up";
    case MirrorPhase::kFollowing:
      return "following";
    case MirrorPhase::kStopped:
      return "stopped";
    case MirrorPhase::kConnecting:
      break;
  }
  return "connecting";
}

// The message may name keys, so the reason or the code stands for it.
std::string ProblemName(const absl::Status& problem) {
  if (problem.ok()) return "";
  const std::string reason = base::ReasonOf(problem);
  return reason.empty() ? absl::StatusCodeToString(problem.code()) : reason;
}

Json MirrorsJson(const Serving& serving) {
  const absl::Time now = WallNow();
  Json mirrors = Json::array();
  for (const MirrorReport& mirror : MirrorsOf(serving)) {
    mirrors.push_back({{"prefix", absl::CHexEscape(mirror.mirrored.prefix)},
                       {"direction", mirror.mirrored.uploads() ? "upload" : "download"},
                       {"phase", MirrorPhaseName(mirror.phase)},
                       {"waiting_count", mirror.waiting_count},
                       {"waiting_for_ms", MillisecondsSince(mirror.waiting_since, now)},
                       {"agreed_ms_ago", MillisecondsSince(mirror.agreed_at, now)},
                       {"problem", ProblemName(mirror.problem)}});
  }
  return mirrors;
}

Json RedisJson(const Serving& serving) {
  if (serving.redis == nullptr) return nullptr;
  const v1::RedisStatus status = ReportRedis(serving);
  return {{"endpoint", status.endpoint()}, {"connection_count", status.connection_count()}};
}

}  // namespace

std::string StateOfStartingNode() { return R"({"phase":"starting"})"; }

std::string StateOfServingNode(const Serving& serving, const Survey& survey,
                               const Identity* viewer) {
  Replica& replica = *serving.replica;
  const storage::EngineStats stats = replica.engine().stats();
  const KeyTotals keys = TotalsOf(replica.store(), stats);
  const RepairStats repair = replica.repair_stats();
  const ClusterView cluster = replica.cluster();
  Json members = Json::array();
  for (const Survey::Member& member : survey.members) {
    // What --peers names beside the members is among the problems.
    if (!gossip::IsSeated(member.state.role)) continue;
    // The replica knows its own address among the peers only once it has called it.
    if (member.state.endpoint != serving.listen_address) members.push_back(MemberJson(member));
  }
  const Json state = {
      {"phase", "serving"},
      {"name", replica.options().name},
      {"cluster", replica.caller().cluster_name},
      {"endpoint", OwnAddress(serving)},
      {"version", std::string(base::kProgramVersion)},
      {"uptime_ms", absl::ToInt64Milliseconds(SteadyNow() - serving.started_at)},
      {"key_count", keys.found_count()},
      {"expired_count", keys.expired_count},
      {"settling", survey.settling},
      {"patience_ms", absl::ToInt64Milliseconds(survey.patience)},
      {"problems", Problems(serving, cluster)},
      {"seat", SeatJson(cluster.epoch.role, cluster.epoch.phase)},
      {"leader", cluster.epoch.leader},
      {"collection", CollectionJson(ReportCollection(replica, cluster.epoch, stats))},
      {"members", members},
      {"redis", RedisJson(serving)},
      {"edges", EdgesJson(*serving.fleet)},
      {"rollouts", RolloutsJson(*serving.fleet, viewer)},
      {"mirrors", MirrorsJson(serving)},
      {"sessions",
       {{"ok_count", repair.repair_count},
        {"failed_count", repair.failed_repair_count},
        {"received_count", repair.received_record_count},
        {"sent_count", repair.sent_record_count}}},
      {"traffic", TrafficJson(serving, repair)},
      {"memory", MemoryJson(replica, stats)},
      {"disk", DiskJson(serving, stats)}};
  // Names and errors of others may be any bytes.
  return state.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string StateOfLeavingNode() { return R"({"phase":"leaving"})"; }

}  // namespace slipstream::node
