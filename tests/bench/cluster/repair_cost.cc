#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "tests/bench/child_process.h"
#include "tests/bench/cluster/await.h"
#include "tests/bench/cluster/scenarios.h"
#include "tests/bench/temporary_directory.h"

namespace slipstream::bench {
namespace {

constexpr size_t kRepairSource = 0;
constexpr size_t kRepairTarget = 1;
constexpr size_t kLoadCount = 100'000;

enum class AbsenceKind { kStopped, kKilled, kRestored, kWithoutMarks };
constexpr std::pair<AbsenceKind, const char*> kAbsences[] = {
    {AbsenceKind::kStopped, "stopped"},
    {AbsenceKind::kKilled, "killed"},
    {AbsenceKind::kRestored, "restored"},
    {AbsenceKind::kWithoutMarks, "no_marks"}};

struct Cost {
  double bytes = 0;
  double round_trips = 0;
};

absl::Status Overwrite(const Bench& bench, Cluster& cluster, size_t count, size_t key_count) {
  LoadOptions load = bench.LoadOf({}, cluster.member(kRepairSource).address());
  load.operations = count;
  load.key_count = key_count;
  return RunPipelineLoad(load).status();
}

absl::Status Restore(const Bench& bench, Daemon& member) {
  const TemporaryDirectory backup(bench.options().directory);
  const std::string& slipctl = bench.options().slipctl;
  SLIP_ASSIGN_OR_RETURN(std::string snapshot,
                        ChildProcess::OutputOf({slipctl, "snapshot", "save", backup.path(), "-o",
                                                "raw", "--endpoint=" + member.address()}));
  absl::StripTrailingAsciiWhitespace(&snapshot);
  member.Wipe();
  return ChildProcess::OutputOf(
             {slipctl, "snapshot", "restore", snapshot, "--data-dir=" + member.directory()})
      .status();
}

// Waits until the absent member covers the writer's last write of `key`.
absl::Status AwaitKey(Cluster& cluster, const std::string& key) {
  v1::KvService::Stub writer(cluster.member(kRepairSource).channel());
  v1::GetRequest request;
  request.set_key(key);
  return cluster.member(kRepairTarget)
      .AwaitToken(Ask(writer, &v1::KvService::Stub::Get, request).token());
}

absl::Status TakeAway(const Bench& bench, Cluster& cluster, AbsenceKind absence, size_t key_count) {
  Daemon& absent = cluster.member(kRepairTarget);
  if (absence == AbsenceKind::kRestored) return Restore(bench, absent);
  if (absence == AbsenceKind::kKilled) {
    SLIP_RETURN_IF_ERROR(Overwrite(bench, cluster, bench.Scaled(kLoadCount), key_count));
    // Not by the roots: hashing would give the member the time to save its marks.
    SLIP_RETURN_IF_ERROR(AwaitKey(cluster, KeyOf((bench.Scaled(kLoadCount) - 1) % key_count)));
    absent.Kill();
    return absl::OkStatus();
  }
  absent.Stop();
  if (absence == AbsenceKind::kWithoutMarks) std::filesystem::remove(absent.directory() + "/marks");
  return absl::OkStatus();
}

absl::StatusOr<Cost> MeasureCost(const Bench& bench, Cluster& cluster, AbsenceKind absence,
                                 size_t missed_count, size_t key_count) {
  SLIP_RETURN_IF_ERROR(TakeAway(bench, cluster, absence, key_count));
  SLIP_RETURN_IF_ERROR(Overwrite(bench, cluster, missed_count, key_count));
  // The writer forgets what it was to push, and which entries have changed of late.
  cluster.member(kRepairSource).Stop();
  for (const auto& member : cluster.members()) SLIP_RETURN_IF_ERROR(member->Start());
  SLIP_RETURN_IF_ERROR(cluster.AwaitRest());
  // Repairs that follow from the first count too.
  StandBy(absl::Seconds(3) * std::min(1.0, 10 * bench.options().scale));
  Cost cost;
  for (const auto& member : cluster.members()) {
    const v1::RepairStats repair = member->Status().repair();
    cost.bytes += static_cast<double>(repair.metadata_bytes());
    cost.round_trips = std::max(cost.round_trips, static_cast<double>(repair.round_trip_count()));
  }
  return cost;
}

}  // namespace

absl::Status MeasureRepairCost(Bench& bench) {
  std::map<std::string, double> bytes_of_fewer;
  for (const size_t full_count : {Bench::kManyKeys / 10, Bench::kManyKeys}) {
    const size_t key_count = bench.Scaled(full_count);
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster, bench.EmptyCluster(2));
    SLIP_RETURN_IF_ERROR(Overwrite(bench, *cluster, key_count, key_count));
    SLIP_RETURN_IF_ERROR(cluster->AwaitRest());
    for (const auto& [absence, how] : kAbsences) {
      for (const size_t missed_count : {1, 10, 1000}) {
        SLIP_ASSIGN_OR_RETURN(const Cost cost,
                              MeasureCost(bench, *cluster, absence, missed_count, key_count));
        const std::string name = absl::StrCat("repair_cost: ", how, ", ", missed_count);
        bench.report().Add({.workload = absl::StrCat(name, " of ", key_count)},
                           {{"bytes", cost.bytes}, {"round_trips", cost.round_trips}});
        if (bytes_of_fewer.emplace(name, cost.bytes).second) continue;
        bench.report().Add(AtMost(4000 + 1000 * missed_count, name + ", bytes"), cost.bytes);
        bench.report().Add(AtMost(8, name + ", round trips"), cost.round_trips);
        bench.report().Add(AtMost(1.5, name + ", bytes / a tenth of the keys"),
                           cost.bytes / bytes_of_fewer[name]);
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace slipstream::bench
