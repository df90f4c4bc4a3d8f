#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "grpcpp/grpcpp.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "tests/bench/child_process.h"
#include "tests/bench/cluster/await.h"
#include "tests/bench/cluster/etcd_cluster.h"
#include "tests/bench/cluster/scenarios.h"
#include "tests/bench/temporary_directory.h"

namespace slipstream::bench {
namespace {

absl::Status WarmUp(const Bench& bench, LoadOptions unary) {
  unary.operations = bench.Scaled(1'000);
  return RunUnaryLoad(unary).status();
}

absl::StatusOr<double> MeasureEtcd(Bench& bench) {
  EtcdCluster etcd(bench.options().directory);
  SLIP_ASSIGN_OR_RETURN(const std::string leader, etcd.Start());
  LoadOptions load = bench.LoadOf(Puts::Unary(10'000), leader);
  load.kind = LoadKind::kEtcdPut;
  load.is_quorum = true;
  SLIP_RETURN_IF_ERROR(WarmUp(bench, load));
  return bench.Measure({.workload = "quorum", .system = "etcd"}, load);
}

struct Rates {
  double unary = 0;
  double pipelined = 0;
};

absl::StatusOr<Rates> MeasureOneOf(Bench& bench, const Subject& subject,
                                   const std::string& program) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster,
                        Cluster::Start({.program = program, .parent = bench.options().directory}));
  const LoadOptions unary = bench.LoadOf(Puts::Unary(15'000), cluster->member(0).address());
  SLIP_RETURN_IF_ERROR(WarmUp(bench, unary));
  Rates rates;
  SLIP_ASSIGN_OR_RETURN(rates.unary, bench.Measure(subject, unary));
  SLIP_RETURN_IF_ERROR(cluster->AwaitEqual());
  SLIP_ASSIGN_OR_RETURN(rates.pipelined,
                        bench.Measure(subject, bench.LoadOf({.count = 150'000}, unary.address)));
  const absl::Time end = absl::Now();
  SLIP_RETURN_IF_ERROR(cluster->AwaitEqual());
  bench.report().Add({.workload = "one_lag", .system = subject.system},
                     {{"lag_seconds", absl::ToDoubleSeconds(absl::Now() - end)}});
  return rates;
}

// An open call of Watch for keys that no load writes. Not thread-safe.
class Watcher {
 public:
  explicit Watcher(v1::KvService::Stub& stub) {
    v1::WatchRequest request;
    request.mutable_range()->set_prefix("watched/");
    reader_ = stub.Watch(&context_, request);
  }
  ~Watcher() { context_.TryCancel(); }

  absl::Status AwaitStart() {
    v1::WatchResponse response;
    if (reader_->Read(&response)) return absl::OkStatus();
    return absl::UnavailableError("watch: " + reader_->Finish().error_message());
  }

 private:
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientReader<v1::WatchResponse>> reader_;
};

absl::StatusOr<double> MeasureWatched(Bench& bench, Cluster& cluster, const LoadOptions& load,
                                      size_t watcher_count) {
  const Daemon& member = cluster.member(0);
  v1::KvService::Stub stub(member.channel());
  std::list<Watcher> watchers;
  while (watchers.size() < watcher_count) {
    SLIP_RETURN_IF_ERROR(watchers.emplace_back(stub).AwaitStart());
  }
  const auto are_open = [&] {
    return member.Status().replication().watcher_count() == watcher_count;
  };
  SLIP_RETURN_IF_ERROR(Await("earlier watches to end", are_open));
  SLIP_RETURN_IF_ERROR(cluster.AwaitEqual());
  SLIP_ASSIGN_OR_RETURN(
      const double rate,
      bench.Measure({.workload = watchers.empty() ? "no_watchers" : "watchers"}, load));
  if (!are_open()) return absl::UnavailableError("watches have ended under the load");
  return rate;
}

}  // namespace

absl::Status MeasureQuorum(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const double etcd, MeasureEtcd(bench));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster, bench.EmptyCluster());
  const struct {
    const char* workload;
    Puts puts;
    Bar bar;
  } runs[] = {
      {"quorum", Puts::Unary(10'000), AtLeast(2, "quorum: unary / etcd")},
      {"quorum",
       {.count = 30'000, .group_size = 16, .groups_in_flight = 4},
       AtLeast(5, "quorum: pipelined, 64 in flight / etcd")},
      {"quorum_deep",
       {.count = 100'000},
       AtLeast(5, "quorum: pipelined, 1,536 in flight / etcd with 64")},
  };
  for (const auto& run : runs) {
    LoadOptions load = bench.LoadOf(run.puts, cluster->member(0).address());
    load.is_quorum = true;
    if (load.group_size == 1) SLIP_RETURN_IF_ERROR(WarmUp(bench, load));
    SLIP_RETURN_IF_ERROR(cluster->AwaitEqual());
    SLIP_ASSIGN_OR_RETURN(const double rate, bench.Measure({.workload = run.workload}, load));
    bench.report().Add(run.bar, rate / etcd);
  }
  LoadOptions single = bench.LoadOf({.count = 1'000, .group_size = 1, .groups_in_flight = 1},
                                    cluster->member(0).address());
  single.is_quorum = true;
  SLIP_RETURN_IF_ERROR(cluster->AwaitEqual());
  return bench.Measure({.workload = "quorum_single"}, single).status();
}

absl::Status MeasureOne(Bench& bench) {
  const BenchOptions& options = bench.options();
  SLIP_ASSIGN_OR_RETURN(const Rates now, MeasureOneOf(bench, {.workload = "one"}, options.daemon));
  if (options.baseline.empty()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(
      const Rates before,
      MeasureOneOf(bench, {.workload = "one", .system = "baseline"}, options.baseline));
  bench.report().Add(AtLeast(0.95, "one: unary / baseline"), now.unary / before.unary);
  bench.report().Add(AtLeast(0.95, "one: pipelined / baseline"), now.pipelined / before.pipelined);
  return absl::OkStatus();
}

absl::Status MeasureIdle(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster, bench.EmptyCluster());
  // So each has marks to tell.
  for (const std::unique_ptr<Daemon>& member : cluster->members()) {
    SLIP_RETURN_IF_ERROR(RunUnaryLoad({.address = member->address(), .operations = 1}).status());
  }
  SLIP_RETURN_IF_ERROR(cluster->AwaitEqual());
  StandBy(absl::Milliseconds(bench.Scaled(5'000)));
  // The scrapes lie outside the time: they would add to the processor's.
  SLIP_ASSIGN_OR_RETURN(const int64_t payload_before, cluster->PayloadBytes());
  SLIP_ASSIGN_OR_RETURN(const int64_t wire_before, cluster->WireBytes());
  const absl::Duration busy_before = cluster->ProcessorTime();
  const absl::Time start = absl::Now();
  StandBy(absl::Milliseconds(bench.Scaled(10'000)));
  const absl::Duration of_all = (absl::Now() - start) * cluster->members().size();
  const double percent = 100 * absl::FDivDuration(cluster->ProcessorTime() - busy_before, of_all);
  SLIP_ASSIGN_OR_RETURN(const int64_t wire_after, cluster->WireBytes());
  SLIP_ASSIGN_OR_RETURN(const int64_t payload_after, cluster->PayloadBytes());
  const auto rate_of = [of_all](int64_t bytes) {
    return static_cast<double>(bytes) / absl::ToDoubleSeconds(of_all);
  };
  const double payload_rate = rate_of(payload_after - payload_before);
  bench.report().Add({.workload = "idle"}, {{"payload_bytes_per_s", payload_rate},
                                            {"wire_bytes_per_s", rate_of(wire_after - wire_before)},
                                            {"core_percent", percent}});
  bench.report().Add(AtMost(1, "idle: KB/s of payload that a node sends"), payload_rate / 1000);
  bench.report().Add(AtMost(0.4, "idle: % of a core that a node takes"), percent);
  return absl::OkStatus();
}

absl::Status MeasureWatchers(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster, bench.EmptyCluster());
  const LoadOptions load = bench.LoadOf({.count = 100'000}, cluster->member(0).address());
  // So all that is measured overwrites.
  SLIP_RETURN_IF_ERROR(RunPipelineLoad(load).status());
  SLIP_ASSIGN_OR_RETURN(const double before, MeasureWatched(bench, *cluster, load, 0));
  SLIP_ASSIGN_OR_RETURN(const double watched,
                        MeasureWatched(bench, *cluster, load, bench.Scaled(1'000)));
  SLIP_ASSIGN_OR_RETURN(const double after, MeasureWatched(bench, *cluster, load, 0));
  bench.report().Add(AtLeast(0.95, "watchers: puts with / without"),
                     2 * watched / (before + after));
  return absl::OkStatus();
}

absl::Status MeasureImport(Bench& bench) {
  const TemporaryDirectory directory(bench.options().directory);
  const size_t key_count = bench.Scaled(300'000);
  SLIP_ASSIGN_OR_RETURN(const std::string path, WriteImportFile(directory, key_count));
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster, bench.EmptyCluster());
  const absl::Time start = absl::Now();
  SLIP_RETURN_IF_ERROR(bench.Import(path, cluster->member(0)));
  const absl::Time end = absl::Now();
  SLIP_RETURN_IF_ERROR(cluster->AwaitEqual());
  const double lag = absl::ToDoubleSeconds(absl::Now() - end);
  const double seconds = absl::ToDoubleSeconds(end - start);
  bench.report().Add({.workload = "import"},
                     {{"ops_per_s", static_cast<double>(key_count) / seconds},
                      {"seconds", seconds},
                      {"lag_seconds", lag}});
  bench.report().Add(AtMost(1, "import: seconds from its end to equal roots"), lag);
  return absl::OkStatus();
}

}  // namespace slipstream::bench
