#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "tests/bench/child_process.h"
#include "tests/bench/cluster/await.h"
#include "tests/bench/cluster/scenarios.h"

namespace slipstream::bench {
namespace {

// The members: the one that takes the writes and the commands, and the next to go.
constexpr size_t kLoadedNode = 0;
constexpr size_t kLeaver = 1;

// More than a load makes within the timeout of a command.
constexpr size_t kPutsMax = 10'000'000;

// Runs `slipctl member` with `words`, which returns when the change is complete.
absl::Status ChangeMembers(const Bench& bench, Cluster& cluster, std::vector<std::string> words) {
  words.insert(words.begin(), {bench.options().slipctl, "member"});
  words.insert(words.end(),
               {"--yes", "--timeout=5m", "--endpoint=" + cluster.member(kLoadedNode).address()});
  return ChildProcess::OutputOf(std::move(words)).status();
}

absl::Status Add(const Bench& bench, Cluster& cluster) {
  SLIP_ASSIGN_OR_RETURN(const Daemon* const added, cluster.StartAnother());
  return ChangeMembers(bench, cluster, {"add", added->address()});
}

absl::Status Replace(const Bench& bench, Cluster& cluster) {
  SLIP_ASSIGN_OR_RETURN(const Daemon* const added, cluster.StartAnother());
  SLIP_RETURN_IF_ERROR(ChangeMembers(
      bench, cluster, {"replace", cluster.member(kLeaver).address(), added->address()}));
  cluster.Discard(kLeaver);
  return absl::OkStatus();
}

absl::Status Remove(const Bench& bench, Cluster& cluster, size_t index) {
  SLIP_RETURN_IF_ERROR(ChangeMembers(bench, cluster, {"remove", cluster.member(index).address()}));
  cluster.Discard(index);
  return absl::OkStatus();
}

absl::Status AwaitReadyVoters(const Cluster& cluster) {
  for (const std::unique_ptr<Daemon>& member : cluster.members()) {
    SLIP_RETURN_IF_ERROR(Await("all members to be ready voters", [&] {
      return member->Status().epoch().ready_voter_count() == cluster.members().size();
    }));
  }
  return cluster.AwaitEqual();
}

LoadOptions QuorumLoad(const Bench& bench, Cluster& cluster) {
  LoadOptions load = bench.LoadOf(Puts::Unary(20'000), cluster.member(kLoadedNode).address());
  load.is_quorum = true;
  return load;
}

// Keeps `load` up for as long as `event` takes, and reports it.
absl::StatusOr<LoadResult> MeasureDuring(Bench& bench, const std::string& workload,
                                         LoadOptions load,
                                         absl::FunctionRef<absl::Status()> event) {
  std::atomic<bool> has_ended = false;
  load.operations = kPutsMax;
  load.stop = &has_ended;
  load.counts_failures = true;
  absl::StatusOr<LoadResult> result;
  std::thread client([&] { result = RunUnaryLoad(load); });
  const absl::Status status = event();
  has_ended = true;
  client.join();
  SLIP_RETURN_IF_ERROR(status);
  SLIP_RETURN_IF_ERROR(result.status());
  bench.report().Add(
      {.workload = workload, .api = "unary", .level = "quorum", .in_flight = load.in_flight},
      {{"ops_per_s", result->operations_per_second},
       {"p50_us", result->p50_us},
       {"p99_us", result->p99_us},
       {"max_us", result->max_us},
       {"failed_calls", result->failed_count},
       {"seconds", result->seconds}});
  return result;
}

absl::Status MeasureChange(Bench& bench, Cluster& cluster, const std::string& name,
                           absl::FunctionRef<absl::Status()> change) {
  SLIP_RETURN_IF_ERROR(AwaitReadyVoters(cluster));
  const auto event = [&] {
    StandBy(absl::Milliseconds(bench.Scaled(1'000)));
    SLIP_RETURN_IF_ERROR(change());
    StandBy(absl::Milliseconds(bench.Scaled(2'000)));
    return absl::OkStatus();
  };
  SLIP_ASSIGN_OR_RETURN(const LoadResult result, MeasureDuring(bench, "member_change:" + name,
                                                               QuorumLoad(bench, cluster), event));
  bench.report().Add(AtMost(0, "member_change: " + name + ", calls that failed"),
                     static_cast<double>(result.failed_count));
  bench.report().Add(AtMost(1, "member_change: " + name + ", seconds of the longest call"),
                     result.max_us / 1e6);
  return absl::OkStatus();
}

}  // namespace

absl::Status MeasureMemberChange(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> owned, bench.EmptyCluster());
  Cluster& cluster = *owned;
  SLIP_RETURN_IF_ERROR(
      RunPipelineLoad(bench.LoadOf({.count = 100'000}, cluster.member(kLoadedNode).address()))
          .status());
  SLIP_RETURN_IF_ERROR(MeasureChange(bench, cluster, "add", [&] { return Add(bench, cluster); }));
  SLIP_RETURN_IF_ERROR(
      MeasureChange(bench, cluster, "replace", [&] { return Replace(bench, cluster); }));
  return MeasureChange(bench, cluster, "remove", [&] { return Remove(bench, cluster, kLeaver); });
}

absl::Status MeasureJoinUnderLoad(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(Cluster* const cluster, bench.FullCluster());
  SLIP_RETURN_IF_ERROR(AwaitReadyVoters(*cluster));
  LoadOptions load = QuorumLoad(bench, *cluster);
  load.key_count = bench.Scaled(Bench::kManyKeys);
  SLIP_ASSIGN_OR_RETURN(const double usual,
                        bench.Measure({.workload = "join_under_load:before"}, load));
  SLIP_RETURN_IF_ERROR(cluster->AwaitEqual());
  SLIP_ASSIGN_OR_RETURN(const LoadResult result, MeasureDuring(bench, "join_under_load", load, [&] {
                          return Add(bench, *cluster);
                        }));
  bench.report().Add(AtLeast(0.8, "join_under_load: puts meanwhile / before"),
                     result.operations_per_second / usual);
  return Remove(bench, *cluster, cluster->members().size() - 1);
}

}  // namespace slipstream::bench
