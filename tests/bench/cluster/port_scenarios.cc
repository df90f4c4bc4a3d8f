#include "tests/bench/cluster/port_scenarios.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdio>
#include <map>
#include <memory>
#include <string>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "tests/bench/cluster/cloud_disk.h"
#include "tests/bench/cluster/redis_cluster.h"
#include "tests/bench/cluster/session_store.h"
#include "tests/bench/session_load.h"

namespace slipstream::bench {
namespace {

using PortFigures = std::map<std::string, double>;

constexpr char kOurs[] = "slipstream";
constexpr char kBaseline[] = "baseline";

Sessions ScaledSessions(const Bench& bench) {
  return Sessions(std::max<size_t>(10, bench.Scaled(30'000)));
}

// At any scale it is long enough for each kind of request.
absl::Duration ScaledSeconds(const Bench& bench, size_t seconds) {
  return absl::Milliseconds(std::max<size_t>(200, bench.Scaled(1'000 * seconds)));
}

// `system` is kOurs or kBaseline.
absl::StatusOr<std::unique_ptr<Cluster>> StartWithPort(const Bench& bench,
                                                       const std::string& system,
                                                       Cluster::Options options) {
  options.program = system == kOurs ? bench.options().daemon : bench.options().baseline;
  options.parent = bench.options().directory;
  options.redis_keys = "redis/0/sess:*=session,*=local";
  return Cluster::Start(options);
}

absl::StatusOr<std::unique_ptr<SessionStore>> StartThreeCopies(const Bench& bench,
                                                               const std::string& system,
                                                               const CloudDisk& disk) {
  if (system == kOurs || system == kBaseline) {
    return StartWithPort(bench, system, {.environment = disk.Environment()});
  }
  auto redis = std::make_unique<RedisCluster>();
  SLIP_RETURN_IF_ERROR(
      redis->Start(ValkeyOrRedis().program, bench.options().directory, disk.Environment()));
  return redis;
}

absl::StatusOr<PortFigures> Serve(const SessionStore& store, Sessions& sessions,
                                  const SessionPace& pace) {
  const absl::Duration before = store.ProcessorTime();
  SLIP_ASSIGN_OR_RETURN(const SessionResult result,
                        RunSessionLoad(store.redis_address(), sessions, pace));
  const absl::Duration spent = store.ProcessorTime() - before;
  if (result.error_count > 0) absl::FPrintF(stderr, "the first error: %s\n", result.first_error);
  const auto microseconds = [](const LatencyHistogram& histogram, double fraction) {
    return static_cast<double>(histogram.Percentile(fraction)) / 1e3;
  };
  return PortFigures{{"requests", result.latencies.count()},
                     {"errors", result.error_count},
                     {"stale", result.stale_count},
                     {"cpu_us", absl::ToDoubleMicroseconds(spent / result.latencies.count())},
                     {"p50_us", microseconds(result.latencies, 0.5)},
                     {"p99_us", microseconds(result.latencies, 0.99)},
                     {"p999_us", microseconds(result.latencies, 0.999)},
                     {"max_us", microseconds(result.latencies, 1)},
                     {"ping_max_us", microseconds(result.pings, 1)},
                     {"late_p99_us", microseconds(result.lateness, 0.99)}};
}

// Errors are quick, so no latency counts without this bar.
void ReportServed(Bench& bench, const Subject& subject, const PortFigures& figures) {
  bench.report().Add(subject, figures);
  bench.report().Add(AtMost(0, absl::StrCat(subject.workload, ", errors of ", subject.system)),
                     figures.at("errors"));
}

// Returns the rate of each workload.
absl::StatusOr<PortFigures> RatesOfCommands(const Bench& bench, const std::string& address) {
  const struct {
    const char* name;
    LoadKind kind;
    size_t count;
    size_t group_size;
  } runs[] = {
      {"pipelined set", LoadKind::kPut, 300'000, 32},
      // The first of these warms the cache, and the second replaces its figure.
      {"pipelined get", LoadKind::kGet, 600'000, 32},
      {"pipelined get", LoadKind::kGet, 600'000, 32},
      {"get", LoadKind::kGet, 100'000, 1},
      {"set", LoadKind::kPut, 50'000, 1},
  };
  PortFigures rates;
  for (const auto& run : runs) {
    const LoadOptions load{.address = address,
                           .kind = run.kind,
                           .operations = bench.Scaled(run.count),
                           .in_flight = 64,
                           .group_size = run.group_size,
                           .key_count = bench.Scaled(100'000)};
    SLIP_ASSIGN_OR_RETURN(const LoadResult result, RunRedisLoad(load));
    rates[absl::StrCat("redis_port: ", run.name)] = result.operations_per_second;
  }
  return rates;
}

// Returns the processor time of a request on the real disk.
absl::StatusOr<double> ServeOnBothDisks(Bench& bench, const std::string& system) {
  CloudDisk disk(bench.options());
  SLIP_ASSIGN_OR_RETURN(const auto store, StartThreeCopies(bench, system, disk));
  Sessions sessions = ScaledSessions(bench);
  const absl::Time start = absl::Now();
  SLIP_RETURN_IF_ERROR(StoreSessions(store->redis_address(), sessions));
  const double seconds = absl::ToDoubleSeconds(absl::Now() - start);
  bench.report().Add({.workload = "session_load: store", .system = system},
                     {{"ops_per_s", static_cast<double>(sessions.count()) / seconds}});
  SLIP_RETURN_IF_ERROR(store->AwaitEqual());

  const SessionPace pace{.requests_per_second = 2'000, .duration = ScaledSeconds(bench, 10)};
  SLIP_ASSIGN_OR_RETURN(const PortFigures real, Serve(*store, sessions, pace));
  ReportServed(bench, {.workload = "session_load: real disk", .system = system}, real);
  SLIP_RETURN_IF_ERROR(disk.SwitchOn());
  SLIP_ASSIGN_OR_RETURN(const PortFigures cloud, Serve(*store, sessions, pace));
  ReportServed(bench, {.workload = "session_load: cloud", .system = system}, cloud);
  return real.at("cpu_us");
}

// Returns the p99 after it, divided by that before.
absl::StatusOr<double> ServeAroundFailover(Bench& bench, const std::string& system) {
  CloudDisk disk(bench.options());
  SLIP_ASSIGN_OR_RETURN(const auto store, StartThreeCopies(bench, system, disk));
  Sessions sessions = ScaledSessions(bench);
  SLIP_RETURN_IF_ERROR(StoreSessions(store->redis_address(), sessions));
  SLIP_RETURN_IF_ERROR(store->AwaitEqual());
  SLIP_RETURN_IF_ERROR(disk.SwitchOn());

  const SessionPace pace{.requests_per_second = 5'000, .duration = ScaledSeconds(bench, 5)};
  SLIP_ASSIGN_OR_RETURN(const PortFigures before, Serve(*store, sessions, pace));
  ReportServed(bench, {.workload = "session_failover: before", .system = system}, before);
  SLIP_RETURN_IF_ERROR(store->FailOver());
  SLIP_ASSIGN_OR_RETURN(const PortFigures after, Serve(*store, sessions, pace));
  ReportServed(bench, {.workload = "session_failover: after", .system = system}, after);
  return after.at("p99_us") / before.at("p99_us");
}

// Returns the microseconds of the slowest PING.
absl::StatusOr<double> ServeBesideImport(Bench& bench, const std::string& system,
                                         const std::string& path) {
  CloudDisk disk(bench.options());
  const Cluster::Options options{
      .member_count = 1, .flags = {"--memory-limit=128MiB"}, .environment = disk.Environment()};
  SLIP_ASSIGN_OR_RETURN(const auto node, StartWithPort(bench, system, options));
  Sessions sessions = ScaledSessions(bench);
  SLIP_RETURN_IF_ERROR(StoreSessions(node->redis_address(), sessions));
  SLIP_RETURN_IF_ERROR(disk.SwitchOn());

  std::atomic<bool> has_ended = false;
  absl::Status imported;
  std::thread importer([&] {
    imported = bench.Import(path, node->member(0));
    has_ended = true;
  });
  const absl::StatusOr<PortFigures> figures =
      Serve(*node, sessions, {.requests_per_second = 1'000, .stop = &has_ended});
  importer.join();
  SLIP_RETURN_IF_ERROR(imported);
  SLIP_RETURN_IF_ERROR(figures.status());
  ReportServed(bench, {.workload = "ping_beside_import: cloud", .system = system}, *figures);
  return figures->at("ping_max_us");
}

}  // namespace

absl::Status MeasureRedisPort(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(auto node, StartWithPort(bench, kOurs, {.member_count = 1}));
  SLIP_ASSIGN_OR_RETURN(const PortFigures ours, RatesOfCommands(bench, node->redis_address()));
  node.reset();

  const RedisFlavor other = ValkeyOrRedis();
  const TemporaryDirectory directory(bench.options().directory);
  const RedisOptions options{
      .directory = directory.path(), .appendfsync = "always", .program = other.program};
  SLIP_ASSIGN_OR_RETURN(const RedisServer server, StartRedis(options));
  SLIP_ASSIGN_OR_RETURN(const PortFigures theirs, RatesOfCommands(bench, server.address));
  for (const auto& [workload, rate] : theirs) {
    bench.report().Add({.workload = workload}, {{"ops_per_s", ours.at(workload)}});
    bench.report().Add({.workload = workload, .system = other.system}, {{"ops_per_s", rate}});
  }
  return absl::OkStatus();
}

absl::Status MeasureSessionLoad(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const double ours, ServeOnBothDisks(bench, kOurs));
  SLIP_RETURN_IF_ERROR(ServeOnBothDisks(bench, ValkeyOrRedis().system).status());
  if (bench.options().baseline.empty()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const double before, ServeOnBothDisks(bench, kBaseline));
  bench.report().Add(AtMost(0.75, "session_load: processor time / baseline"), ours / before);
  return absl::OkStatus();
}

absl::Status MeasureSessionFailover(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const double ratio, ServeAroundFailover(bench, kOurs));
  bench.report().Add(AtMost(4, "session_failover: p99 after / before"), ratio);
  return ServeAroundFailover(bench, ValkeyOrRedis().system).status();
}

absl::Status MeasureBeyondMemory(Bench& bench) {
  struct Side {
    std::string limit;
    Sessions sessions;
    std::unique_ptr<Cluster> cluster;
    absl::StatusOr<PortFigures> figures = PortFigures();
  };
  CloudDisk disk(bench.options());
  Side tight{.limit = "80MiB", .sessions = ScaledSessions(bench)};
  Side ample{.limit = "2GiB", .sessions = ScaledSessions(bench)};
  for (Side* side : {&tight, &ample}) {
    const Cluster::Options options{.flags = {"--memory-limit=" + side->limit},
                                   .environment = disk.Environment()};
    SLIP_ASSIGN_OR_RETURN(side->cluster, StartWithPort(bench, kOurs, options));
    // The sessions come first, so that the other keys push them out of memory.
    SLIP_RETURN_IF_ERROR(StoreSessions(side->cluster->redis_address(), side->sessions));
    const std::string& address = side->cluster->member(0).address();
    SLIP_RETURN_IF_ERROR(
        RunPipelineLoad(bench.LoadOf({.count = Bench::kManyKeys}, address)).status());
  }
  for (const Side* side : {&ample, &tight}) SLIP_RETURN_IF_ERROR(side->cluster->AwaitEqual());
  SLIP_RETURN_IF_ERROR(disk.SwitchOn());

  const SessionPace pace{.requests_per_second = 1'000, .duration = ScaledSeconds(bench, 60)};
  std::thread other([&] { ample.figures = Serve(*ample.cluster, ample.sessions, pace); });
  tight.figures = Serve(*tight.cluster, tight.sessions, pace);
  other.join();
  for (const Side* side : {&tight, &ample}) {
    SLIP_ASSIGN_OR_RETURN(PortFigures figures, side->figures);
    const Daemon& active = side->cluster->member(0);
    figures["resident_bytes"] = static_cast<double>(active.ResidentBytes());
    figures["hot_keys"] = static_cast<double>(active.Status().hot_key_count());
    ReportServed(bench, {.workload = "beyond_memory: " + side->limit}, figures);
  }
  bench.report().Add(AtMost(4, "beyond_memory: p99 / that with enough memory"),
                     tight.figures->at("p99_us") / ample.figures->at("p99_us"));
  return absl::OkStatus();
}

absl::Status MeasurePingBesideImport(Bench& bench) {
  const TemporaryDirectory directory(bench.options().directory);
  SLIP_ASSIGN_OR_RETURN(const std::string path,
                        WriteImportFile(directory, bench.Scaled(Bench::kManyKeys)));
  SLIP_ASSIGN_OR_RETURN(const double ours, ServeBesideImport(bench, kOurs, path));
  if (bench.options().baseline.empty()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const double before, ServeBesideImport(bench, kBaseline, path));
  bench.report().Add(AtMost(0.05, "ping_beside_import: slowest PING / baseline"), ours / before);
  return absl::OkStatus();
}

}  // namespace slipstream::bench
