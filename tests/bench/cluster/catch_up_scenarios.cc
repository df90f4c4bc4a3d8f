#include <signal.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>

#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "tests/bench/cluster/await.h"
#include "tests/bench/cluster/scenarios.h"

namespace slipstream::bench {
namespace {

using Kv = v1::KvService::Stub;

// The members: the one that takes the writes, the one that stays with it, the one that misses them.
constexpr size_t kWriter = 0;
constexpr size_t kBystander = 1;
constexpr size_t kAbsent = 2;

constexpr size_t kMissedCount = 100'000;

void SignalMajority(Cluster& cluster, int signal) {
  for (const size_t index : {kWriter, kBystander}) kill(cluster.member(index).pid(), signal);
}

enum class Absence { kStopped, kFrozen };

// Has kAbsent miss `count` overwrites, and leaves it ready and the others frozen. Returns a token
// of those writes.
absl::StatusOr<std::string> Divide(const Bench& bench, Cluster& cluster, size_t count,
                                   Absence absence = Absence::kStopped) {
  const Daemon& writer = cluster.member(kWriter);
  const Daemon& bystander = cluster.member(kBystander);
  Daemon& absent = cluster.member(kAbsent);
  if (absence == Absence::kStopped) {
    absent.Stop();
  } else {
    kill(absent.pid(), SIGSTOP);
  }
  SLIP_RETURN_IF_ERROR(Await("the member to be missed", [&] {
    return writer.ReachedCount() == 1 && bystander.ReachedCount() == 1;
  }));
  LoadOptions load = bench.LoadOf({}, writer.address());
  load.operations = count;
  SLIP_RETURN_IF_ERROR(RunPipelineLoad(load).status());
  Kv stub(writer.channel());
  v1::GetRequest last;
  last.set_key(KeyOf((count - 1) % load.key_count));
  const std::string token = Ask(stub, &Kv::Get, last).token();
  if (token.empty()) return absl::UnavailableError("the last write was read without a token");
  SLIP_RETURN_IF_ERROR(Await("the majority to agree", [&] {
    const std::string root = writer.Root();
    return !root.empty() && root == bystander.Root();
  }));
  SignalMajority(cluster, SIGSTOP);
  if (absence == Absence::kStopped) {
    SLIP_RETURN_IF_ERROR(absent.Start());
  } else {
    kill(absent.pid(), SIGCONT);
    SLIP_RETURN_IF_ERROR(
        Await("the majority to be missed", [&] { return absent.ReachedCount() == 0; }));
  }
  SLIP_RETURN_IF_ERROR(Await("the tree to settle", [&] { return !absent.Root().empty(); }));
  return token;
}

// Ends what Divide began, and returns at the first exchange.
absl::Status Reunite(Cluster& cluster) {
  SignalMajority(cluster, SIGCONT);
  return Await("an exchange of roots", [&] {
    return cluster.member(kAbsent).ReachedCount() > 0 ||
           cluster.member(kWriter).ReachedCount() == 2;
  });
}

struct Healing {
  double contact_seconds = 0;
  double seconds = 0;
  double wire_bytes = 0;
};

absl::StatusOr<Healing> MeasureHealing(Bench& bench, Cluster& cluster, const Subject& subject) {
  SLIP_ASSIGN_OR_RETURN(const int64_t bytes_before, cluster.WireBytes());
  const v1::RepairStats before = cluster.member(kAbsent).Status().repair();
  const absl::Time start = absl::Now();
  SLIP_RETURN_IF_ERROR(Reunite(cluster));
  const absl::Time contact = absl::Now();
  SLIP_RETURN_IF_ERROR(cluster.AwaitEqual());
  const absl::Time end = absl::Now();
  SLIP_ASSIGN_OR_RETURN(const int64_t bytes_after, cluster.WireBytes());
  const Healing healing{.contact_seconds = absl::ToDoubleSeconds(contact - start),
                        .seconds = absl::ToDoubleSeconds(end - contact),
                        .wire_bytes = static_cast<double>(bytes_after - bytes_before)};
  // A repair is counted when it ends, which may be just after its last record.
  SLIP_RETURN_IF_ERROR(cluster.AwaitRest());
  const v1::RepairStats after = cluster.member(kAbsent).Status().repair();
  bench.report().Add(subject, {{"contact_seconds", healing.contact_seconds},
                               {"seconds", healing.seconds},
                               {"wire_bytes", healing.wire_bytes},
                               {"metadata_bytes", after.metadata_bytes() - before.metadata_bytes()},
                               {"fetched_records",
                                after.received_record_count() - before.received_record_count()}});
  return healing;
}

absl::Status MeasureBothSides(Bench& bench, Absence absence, const std::string& workload) {
  SLIP_ASSIGN_OR_RETURN(Cluster* const cluster, bench.FullCluster());
  LoadOptions minority = bench.LoadOf({.count = 5'000}, cluster->member(kAbsent).address());
  minority.first_key_index = minority.operations;
  SLIP_RETURN_IF_ERROR(Divide(bench, *cluster, minority.operations, absence).status());
  SLIP_RETURN_IF_ERROR(RunPipelineLoad(minority).status());
  SLIP_ASSIGN_OR_RETURN(const Healing healing,
                        MeasureHealing(bench, *cluster, {.workload = workload}));
  bench.report().Add(AtMost(2, workload + ": seconds from its end to equal roots"),
                     healing.contact_seconds + healing.seconds);
  return absl::OkStatus();
}

absl::StatusOr<double> MeasurePlainStream(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> alone, bench.EmptyCluster(1));
  const LoadOptions load = bench.LoadOf({.count = kMissedCount}, alone->member(0).address());
  // A daemon's first writes are slower, which would flatter catch-up.
  SLIP_RETURN_IF_ERROR(RunPipelineLoad(load).status());
  SLIP_RETURN_IF_ERROR(alone->AwaitEqual());
  return bench.Measure({.workload = "plain_stream"}, load);
}

}  // namespace

absl::Status MeasureCatchUp(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(const double plain, MeasurePlainStream(bench));
  SLIP_ASSIGN_OR_RETURN(Cluster* const cluster, bench.FullCluster());
  const size_t count = bench.Scaled(kMissedCount);
  SLIP_RETURN_IF_ERROR(Divide(bench, *cluster, count).status());
  const Subject subject{.workload = "catch_up"};
  SLIP_ASSIGN_OR_RETURN(const Healing healing, MeasureHealing(bench, *cluster, subject));
  const double rate = static_cast<double>(count) / healing.seconds;
  bench.report().Add(subject, {{"ops_per_s", rate}});
  bench.report().Add(AtLeast(0.6, "catch_up: its rate / a plain stream"), rate / plain);
  return absl::OkStatus();
}

absl::Status MeasureCatchUpUnderLoad(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(Cluster* const cluster, bench.FullCluster());
  LoadOptions load = bench.LoadOf(Puts::Unary(10'000), cluster->member(kWriter).address());
  load.key_count = bench.Scaled(Bench::kManyKeys);
  SLIP_ASSIGN_OR_RETURN(const double usual, bench.Measure({.workload = "usual_load"}, load));
  SLIP_RETURN_IF_ERROR(cluster->AwaitEqual());
  SLIP_ASSIGN_OR_RETURN(const std::string token,
                        Divide(bench, *cluster, bench.Scaled(kMissedCount)));
  SLIP_RETURN_IF_ERROR(Reunite(*cluster));
  std::atomic<bool> has_arrived = false;
  absl::Status arrival;
  std::thread waiter([&] {
    arrival = cluster->member(kAbsent).AwaitToken(token);
    has_arrived = true;
  });
  load.operations = load.key_count;
  load.stop = &has_arrived;
  const absl::StatusOr<double> rate = bench.Measure({.workload = "catch_up_load"}, load);
  waiter.join();
  SLIP_RETURN_IF_ERROR(rate.status());
  SLIP_RETURN_IF_ERROR(arrival);
  bench.report().Add(AtLeast(0.8, "catch_up_load: puts meanwhile / usually"), *rate / usual);
  return cluster->AwaitEqual();
}

absl::Status MeasureFewMissed(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(Cluster* const cluster, bench.FullCluster());
  SLIP_RETURN_IF_ERROR(Divide(bench, *cluster, 10).status());
  SLIP_ASSIGN_OR_RETURN(const Healing healing,
                        MeasureHealing(bench, *cluster, {.workload = "few_missed"}));
  bench.report().Add(AtMost(100, "few_missed: ms from the first exchange to equal roots"),
                     healing.seconds * 1000);
  bench.report().Add(AtMost(20, "few_missed: KB between all members"), healing.wire_bytes / 1000);
  return absl::OkStatus();
}

absl::Status MeasurePartition(Bench& bench) {
  return MeasureBothSides(bench, Absence::kFrozen, "partition");
}

absl::Status MeasureColdPartition(Bench& bench) {
  return MeasureBothSides(bench, Absence::kStopped, "partition_cold");
}

absl::Status MeasureJoin(Bench& bench) {
  SLIP_ASSIGN_OR_RETURN(Cluster* const cluster, bench.FullCluster());
  cluster->member(kAbsent).Wipe();
  const absl::Time start = absl::Now();
  SLIP_RETURN_IF_ERROR(cluster->member(kAbsent).Start());
  SLIP_RETURN_IF_ERROR(cluster->AwaitEqual());
  const double seconds = absl::ToDoubleSeconds(absl::Now() - start);
  const double rate = static_cast<double>(bench.Scaled(Bench::kManyKeys)) / seconds;
  SLIP_RETURN_IF_ERROR(cluster->AwaitRest());
  const v1::RepairStats repair = cluster->member(kAbsent).Status().repair();
  bench.report().Add(
      {.workload = "join"},
      {{"ops_per_s", rate}, {"seconds", seconds}, {"metadata_bytes", repair.metadata_bytes()}});
  bench.report().Add(AtLeast(100, "join: thousand keys a second"), rate / 1000);
  return absl::OkStatus();
}

}  // namespace slipstream::bench
