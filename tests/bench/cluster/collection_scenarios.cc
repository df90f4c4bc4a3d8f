#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "tests/bench/cluster/await.h"
#include "tests/bench/cluster/redis_cluster.h"
#include "tests/bench/cluster/scenarios.h"
#include "tests/bench/process_figures.h"

namespace slipstream::bench {
namespace {

using Figures = std::map<std::string, double>;

constexpr double kMegabyte = 1e6;
// The open one, the prepared one and the reserve: what a log has from its first write on.
constexpr double kSegmentsAtRest = 3;

// A grace is a second at least.
size_t ScaledMilliseconds(const Bench& bench, size_t milliseconds) {
  return std::max<size_t>(1'000, bench.Scaled(milliseconds));
}

absl::StatusOr<std::unique_ptr<Cluster>> StartCollecting(const Bench& bench,
                                                         const std::string& program) {
  return Cluster::Start(
      {.program = program,
       .parent = bench.options().directory,
       .flags = {absl::StrCat("--expired-grace=", ScaledMilliseconds(bench, 5'000), "ms")}});
}

// Zeros in place of an answer would meet every bar.
absl::StatusOr<v1::StatusResponse> StatusOf(const Daemon& member) {
  v1::StatusResponse status = member.Status();
  if (status.node_id() == 0) return absl::UnavailableError(member.address() + " gives no status");
  return status;
}

// Sends `load` again and again for `duration`, each time with new keys, and looks at the members in
// between. Leaves `load` at the first key that it has not written.
absl::StatusOr<Figures> WriteFor(absl::Duration duration, const Cluster& cluster,
                                 LoadOptions& load) {
  Figures figures;
  size_t put_count = 0;
  size_t look_count = 0;
  const absl::Time start = absl::Now();
  do {
    SLIP_RETURN_IF_ERROR(RunPipelineLoad(load).status());
    load.first_key_index += load.operations;
    put_count += load.operations;
    for (const std::unique_ptr<Daemon>& member : cluster.members()) {
      SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse status, StatusOf(*member));
      figures["entries"] += static_cast<double>(status.key_count() + status.expired_key_count() +
                                                status.tombstone_count());
      figures["resident_bytes"] += static_cast<double>(member->ResidentBytes());
      figures["disk_bytes"] += static_cast<double>(DiskBytesOf(member->directory()));
      ++look_count;
    }
  } while (absl::Now() < start + duration);
  for (auto& [name, sum] : figures) sum /= static_cast<double>(look_count);
  figures["ops_per_s"] =
      static_cast<double>(put_count) / absl::ToDoubleSeconds(absl::Now() - start);
  return figures;
}

// Of each figure the greatest among the members.
absl::StatusOr<Figures> SizesOf(const Cluster& cluster) {
  Figures sizes;
  for (const std::unique_ptr<Daemon>& member : cluster.members()) {
    SLIP_ASSIGN_OR_RETURN(const v1::StatusResponse status, StatusOf(*member));
    const auto note = [&sizes](const char* name, uint64_t value) {
      sizes[name] = std::max(sizes[name], static_cast<double>(value));
    };
    note("keydir_bytes", status.keydir_bytes());
    note("segments", status.segment_count());
    note("log_bytes", status.log_bytes());
    note("run_entries", status.run_entry_count());
    note("waiting_keys", status.collection().waiting_key_count());
  }
  return sizes;
}

// Returns the sizes once they have stayed the same for `calm`.
absl::StatusOr<Figures> SizesAtRest(const Cluster& cluster, absl::Duration calm) {
  absl::StatusOr<Figures> sizes = Figures();
  absl::Time changed_at = absl::Now();
  SLIP_RETURN_IF_ERROR(Await("the sizes to come to rest", [&] {
    const absl::StatusOr<Figures> before = std::exchange(sizes, SizesOf(cluster));
    if (sizes != before) changed_at = absl::Now();
    return !sizes.ok() || absl::Now() >= changed_at + calm;
  }));
  return sizes;
}

// Sends puts that expire to a server without a look at it in between, and returns the rate of the
// second fifth of BenchOptions::steady_seconds. By then keys leave as fast as they come.
absl::StatusOr<double> RateOfSessions(const Bench& bench, LoadOptions load,
                                      absl::StatusOr<LoadResult> (*run)(const LoadOptions&)) {
  load.ttl = absl::Milliseconds(ScaledMilliseconds(bench, 20'000));
  double rate = 0;
  for (int fifth = 1; fifth <= 2; ++fifth) {
    const size_t first_key_index = load.first_key_index;
    const absl::Time start = absl::Now();
    do {
      SLIP_RETURN_IF_ERROR(run(load).status());
      load.first_key_index += load.operations;
    } while (absl::Now() < start + absl::Seconds(bench.options().steady_seconds) / 5);
    rate = static_cast<double>(load.first_key_index - first_key_index) /
           absl::ToDoubleSeconds(absl::Now() - start);
  }
  return rate;
}

}  // namespace

absl::Status MeasureSessions(Bench& bench) {
  constexpr size_t kCount = 50'000;
  const auto rate_of = [&bench](const std::string& program) -> absl::StatusOr<double> {
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster, StartCollecting(bench, program));
    const LoadOptions load = bench.LoadOf({.count = kCount}, cluster->member(0).address());
    return RateOfSessions(bench, load, RunPipelineLoad);
  };
  SLIP_ASSIGN_OR_RETURN(const double own, rate_of(bench.options().daemon));
  bench.report().Add({.workload = "sessions"}, {{"ops_per_s", own}});
  if (!bench.options().baseline.empty()) {
    SLIP_ASSIGN_OR_RETURN(const double before, rate_of(bench.options().baseline));
    bench.report().Add({.workload = "sessions", .system = "baseline"}, {{"ops_per_s", before}});
    bench.report().Add(AtLeast(1, "sessions: three nodes / baseline"), own / before);
  }

  const auto [system, program] = ValkeyOrRedis();
  RedisCluster redis;
  SLIP_RETURN_IF_ERROR(redis.Start(program, bench.options().directory));
  const LoadOptions their_load = bench.LoadOf(RedisCluster::PutsOf(kCount), redis.redis_address());
  SLIP_ASSIGN_OR_RETURN(const double theirs, RateOfSessions(bench, their_load, RunRedisLoad));
  bench.report().Add({.workload = "sessions", .system = system}, {{"ops_per_s", theirs}});
  bench.report().Add(
      AtLeast(1, absl::StrCat("sessions: three nodes / ", system, " with two replicas")),
      own / theirs);
  return absl::OkStatus();
}

absl::Status MeasureSteadyTtl(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster,
                        StartCollecting(bench, bench.options().daemon));
  LoadOptions load = bench.LoadOf({.count = 50'000}, cluster->member(0).address());
  load.ttl = absl::Milliseconds(ScaledMilliseconds(bench, 20'000));
  std::array<Figures, 5> fifths;
  const absl::Duration fifth = absl::Seconds(bench.options().steady_seconds) / fifths.size();
  for (size_t i = 0; i < fifths.size(); ++i) {
    SLIP_ASSIGN_OR_RETURN(fifths[i], WriteFor(fifth, *cluster, load));
    bench.report().Add({.workload = absl::StrCat("steady_ttl:", i + 1)}, fifths[i]);
  }
  for (const auto& [name, third] : fifths[2]) {
    bench.report().Add(
        AtMost(10, absl::StrCat("steady_ttl: ", name, ", % from third to last fifth")),
        100 * std::abs(fifths[4].at(name) / third - 1));
  }
  return absl::OkStatus();
}

absl::Status MeasureDeletedAtRest(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster,
                        StartCollecting(bench, bench.options().daemon));
  SLIP_ASSIGN_OR_RETURN(const Figures empty, SizesOf(*cluster));
  LoadOptions load = bench.LoadOf({.count = Bench::kManyKeys}, cluster->member(0).address());
  SLIP_RETURN_IF_ERROR(RunPipelineLoad(load).status());
  SLIP_RETURN_IF_ERROR(cluster->AwaitEqual());
  load.kind = LoadKind::kDelete;
  SLIP_RETURN_IF_ERROR(RunPipelineLoad(load).status());
  const absl::Time deleted_at = absl::Now();
  SLIP_RETURN_IF_ERROR(Await("the deleted keys to be collected", [&] {
    const absl::StatusOr<Figures> sizes = SizesOf(*cluster);
    return sizes.ok() && sizes->at("waiting_keys") == 0;
  }));
  const double seconds = absl::ToDoubleSeconds(absl::Now() - deleted_at);
  SLIP_ASSIGN_OR_RETURN(
      Figures rest, SizesAtRest(*cluster, absl::Milliseconds(ScaledMilliseconds(bench, 15'000))));
  rest["seconds"] = seconds;
  bench.report().Add({.workload = "deleted_at_rest:empty"}, empty);
  bench.report().Add({.workload = "deleted_at_rest"}, rest);
  bench.report().Add(AtMost(2, "deleted_at_rest: MB of KeyDir beyond an empty one"),
                     (rest.at("keydir_bytes") - empty.at("keydir_bytes")) / kMegabyte);
  bench.report().Add(AtMost(kSegmentsAtRest, "deleted_at_rest: segments of the log"),
                     rest.at("segments"));
  return absl::OkStatus();
}

}  // namespace slipstream::bench
