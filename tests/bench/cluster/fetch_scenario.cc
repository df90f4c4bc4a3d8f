#include <atomic>
#include <cstddef>
#include <filesystem>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "nlohmann/json.hpp"
#include "tests/bench/child_process.h"
#include "tests/bench/cluster/scenarios.h"
#include "tests/bench/temporary_directory.h"

namespace slipstream::bench {
namespace {

// More than a load makes during a fetch.
constexpr size_t kFetchPutsMax = 10'000'000;

struct Fetched {
  double seconds = 0;
  double moved_bytes = 0;
  std::string path;
};

// `words` are those before the program.
absl::StatusOr<Fetched> Fetch(Bench& bench, const Daemon& daemon, const std::string& directory,
                              std::vector<std::string> words = {}) {
  words.insert(words.end(), {bench.options().slipctl, "snapshot", "fetch", directory,
                             "--output=json", "--timeout=5m", "--endpoint=" + daemon.address()});
  const absl::Time begin = absl::Now();
  SLIP_ASSIGN_OR_RETURN(const std::string output, ChildProcess::OutputOf(std::move(words)));
  const nlohmann::json json = nlohmann::json::parse(output);
  return Fetched{.seconds = absl::ToDoubleSeconds(absl::Now() - begin),
                 .moved_bytes = json.at("moved_bytes").get<double>(),
                 .path = json.at("path").get<std::string>()};
}

// Copies the node's files of the segments that `first` has.
absl::Status CompareWithCp(Bench& bench, const Daemon& daemon, const Fetched& first) {
  const TemporaryDirectory target(bench.options().directory);
  std::vector<std::string> words = {"cp", "--reflink=never", "--target-directory", target.path()};
  for (const auto& entry : std::filesystem::directory_iterator(first.path)) {
    if (entry.path().extension() != ".log") continue;
    words.push_back(daemon.directory() / entry.path().filename());
  }
  const absl::Time begin = absl::Now();
  SLIP_RETURN_IF_ERROR(ChildProcess::OutputOf(std::move(words)).status());
  const double seconds = absl::ToDoubleSeconds(absl::Now() - begin);
  SLIP_RETURN_IF_ERROR(ChildProcess::OutputOf({"sync", "--file-system", target.path()}).status());
  const double synced_seconds = absl::ToDoubleSeconds(absl::Now() - begin);
  bench.report().Add({.workload = "fetch:first", .system = "cp"}, {{"seconds", seconds}});
  bench.report().Add({.workload = "fetch:first", .system = "cp+sync"},
                     {{"seconds", synced_seconds}});
  bench.report().Add(AtLeast(0.5, "fetch: speed / that of cp"), seconds / first.seconds);
  bench.report().Add(AtLeast(0.5, "fetch: speed / that of cp and sync"),
                     synced_seconds / first.seconds);
  return absl::OkStatus();
}

absl::Status MeasureFirstAndNext(Bench& bench, const Daemon& daemon, LoadOptions fill) {
  const TemporaryDirectory backups(bench.options().directory);
  const absl::Duration processor_before = daemon.ProcessorTime();
  SLIP_ASSIGN_OR_RETURN(const Fetched first, Fetch(bench, daemon, backups.path()));
  bench.report().Add(
      {.workload = "fetch:first"},
      {{"seconds", first.seconds},
       {"moved_bytes", first.moved_bytes},
       {"node_processor_s", absl::ToDoubleSeconds(daemon.ProcessorTime() - processor_before)}});
  SLIP_RETURN_IF_ERROR(CompareWithCp(bench, daemon, first));
  fill.operations = bench.Scaled(Bench::kManyKeys / 100);
  SLIP_RETURN_IF_ERROR(RunPipelineLoad(fill).status());
  SLIP_ASSIGN_OR_RETURN(const Fetched next, Fetch(bench, daemon, backups.path()));
  bench.report().Add({.workload = "fetch:next"},
                     {{"seconds", next.seconds}, {"moved_bytes", next.moved_bytes}});
  bench.report().Add(AtMost(0.15, "fetch: bytes of the next / of the first"),
                     next.moved_bytes / first.moved_bytes);
  return absl::OkStatus();
}

// Returns the rate of `load` during a first fetch.
absl::StatusOr<double> RateDuringFetch(Bench& bench, const Daemon& daemon, LoadOptions load,
                                       const std::string& workload,
                                       const std::vector<std::string>& words) {
  const TemporaryDirectory backups(bench.options().directory);
  std::atomic<bool> has_ended = false;
  load.operations = kFetchPutsMax;
  load.stop = &has_ended;
  absl::StatusOr<double> rate;
  std::thread client([&] { rate = bench.Measure({.workload = workload}, load); });
  const absl::Status fetched = Fetch(bench, daemon, backups.path(), words).status();
  has_ended = true;
  client.join();
  SLIP_RETURN_IF_ERROR(fetched);
  return rate;
}

absl::Status MeasureClients(Bench& bench, const Daemon& daemon) {
  LoadOptions load = bench.LoadOf(Puts::Unary(50'000), daemon.address());
  // Few keys: to overwrite many of the large values would set compaction going.
  load.key_count = bench.Scaled(10'000);
  SLIP_ASSIGN_OR_RETURN(const double before, bench.Measure({.workload = "fetch:before"}, load));
  SLIP_ASSIGN_OR_RETURN(const double during,
                        RateDuringFetch(bench, daemon, load, "fetch:meanwhile", {}));
  SLIP_ASSIGN_OR_RETURN(const double nice, RateDuringFetch(bench, daemon, load, "fetch:nice",
                                                           {"nice", "--adjustment=19"}));
  SLIP_ASSIGN_OR_RETURN(const double after, bench.Measure({.workload = "fetch:after"}, load));
  const double usual = (before + after) / 2;
  bench.report().Add(AtLeast(0.8, "fetch: puts meanwhile / without"), during / usual);
  bench.report().Add(AtLeast(0.8, "fetch: the same with slipctl under nice"), nice / usual);
  return absl::OkStatus();
}

}  // namespace

absl::Status MeasureFetch(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster, bench.EmptyCluster(1));
  const Daemon& daemon = cluster->member(0);
  LoadOptions fill = bench.LoadOf({.count = Bench::kManyKeys}, daemon.address());
  fill.value_bytes = 1024;
  SLIP_RETURN_IF_ERROR(RunPipelineLoad(fill).status());
  SLIP_RETURN_IF_ERROR(cluster->AwaitRest());
  SLIP_RETURN_IF_ERROR(MeasureFirstAndNext(bench, daemon, fill));
  return MeasureClients(bench, daemon);
}

}  // namespace slipstream::bench
