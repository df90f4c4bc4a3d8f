// The scenarios with many keys, and with many members.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "tests/bench/cluster/await.h"
#include "tests/bench/cluster/redis_cluster.h"
#include "tests/bench/cluster/scenarios.h"
#include "tests/bench/redis_server.h"

namespace slipstream::bench {
namespace {

using Kv = v1::KvService::Stub;

constexpr size_t kSpreadCount = 30'000;
// At any scale, so many members take turns at gossip.
constexpr size_t kManyMembersMin = 7;

// When that put succeeds, every member has all earlier writes of `writer` on its disk.
absl::Status AwaitPutAtAll(const Daemon& writer) {
  Kv stub(writer.channel());
  v1::PutRequest request;
  request.set_key("last");
  request.set_level(v1::LEVEL_ALL);
  return Await("a put at the level all",
               [&] { return Ask(stub, &Kv::Put, request).level() == v1::LEVEL_ALL; });
}

// Returns the seconds from the start of a load until now.
double SecondsSince(const LoadResult& load) {
  return load.seconds + absl::ToDoubleSeconds(absl::Now() - load.ended_at);
}

struct Copied {
  double rate = 0;
  double writer_us = 0;
  double peer_us = 0;
};

absl::StatusOr<Copied> CopyToMembers(Bench& bench, const std::string& program,
                                     size_t member_count) {
  SLIP_ASSIGN_OR_RETURN(
      const std::unique_ptr<Cluster> cluster,
      Cluster::Start(
          {.program = program, .parent = bench.options().directory, .member_count = member_count}));
  const Daemon& writer = cluster->member(0);
  LoadOptions load = bench.LoadOf({.count = Bench::kManyKeys}, writer.address());
  load.streams = 2;
  const absl::Duration all_before = cluster->ProcessorTime();
  const absl::Duration writer_before = writer.ProcessorTime();
  SLIP_ASSIGN_OR_RETURN(const LoadResult result, RunPipelineLoad(load));
  SLIP_RETURN_IF_ERROR(AwaitPutAtAll(writer));
  const auto count = static_cast<double>(load.operations);
  const double rate = count / SecondsSince(result);
  const absl::Duration of_writer = writer.ProcessorTime() - writer_before;
  const absl::Duration of_peers = cluster->ProcessorTime() - all_before - of_writer;
  SLIP_RETURN_IF_ERROR(cluster->AwaitEqual());
  return Copied{
      .rate = rate,
      .writer_us = absl::ToDoubleMicroseconds(of_writer) / count,
      .peer_us =
          absl::ToDoubleMicroseconds(of_peers / std::max<size_t>(member_count - 1, 1)) / count};
}

absl::StatusOr<double> CopyToReplicas(Bench& bench, const std::string& program) {
  RedisCluster redis;
  SLIP_RETURN_IF_ERROR(redis.Start(program, bench.options().directory));
  const LoadOptions load =
      bench.LoadOf(RedisCluster::PutsOf(Bench::kManyKeys), redis.redis_address());
  SLIP_ASSIGN_OR_RETURN(const LoadResult result, RunRedisLoad(load));
  SLIP_RETURN_IF_ERROR(redis.AwaitEqual());
  return static_cast<double>(load.operations) / SecondsSince(result);
}

struct Crowd {
  double form_seconds = 0;  // Of the processors, like the next.
  double spread_seconds = 0;
  double idle_percent = 0;
  double failed_repair_count = 0;
};

absl::StatusOr<Crowd> MeasureCrowd(Bench& bench, const std::string& workload, size_t member_count) {
  const absl::Time start = absl::Now();
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Cluster> cluster,
                        Cluster::Launch({.program = bench.options().daemon,
                                         .parent = bench.options().directory,
                                         .member_count = member_count}));
  const Daemon& writer = cluster->member(0);
  SLIP_RETURN_IF_ERROR(
      Await("the first epoch", [&] { return writer.Status().epoch().number() != 0; }));
  SLIP_RETURN_IF_ERROR(AwaitPutAtAll(writer));
  const double wall_seconds = absl::ToDoubleSeconds(absl::Now() - start);
  Crowd crowd{.form_seconds = absl::ToDoubleSeconds(cluster->ProcessorTime())};
  SLIP_RETURN_IF_ERROR(cluster->AwaitRest());
  StandBy(absl::Milliseconds(bench.Scaled(2'000)));

  const absl::Duration before_load = cluster->ProcessorTime();
  SLIP_RETURN_IF_ERROR(
      RunPipelineLoad(bench.LoadOf({.count = kSpreadCount}, writer.address())).status());
  SLIP_RETURN_IF_ERROR(AwaitPutAtAll(writer));
  crowd.spread_seconds = absl::ToDoubleSeconds(cluster->ProcessorTime() - before_load);
  SLIP_RETURN_IF_ERROR(cluster->AwaitEqual());
  if (member_count == 3) return crowd;

  StandBy(absl::Milliseconds(bench.Scaled(5'000)));
  const absl::Duration before_rest = cluster->ProcessorTime();
  const absl::Time rest_start = absl::Now();
  StandBy(absl::Milliseconds(bench.Scaled(10'000)));
  crowd.idle_percent = 100 * absl::FDivDuration(cluster->ProcessorTime() - before_rest,
                                                (absl::Now() - rest_start) * member_count);
  for (const std::unique_ptr<Daemon>& member : cluster->members()) {
    crowd.failed_repair_count +=
        static_cast<double>(member->Status().repair().failed_session_count());
  }
  bench.report().Add({.workload = workload}, {{"form_seconds", wall_seconds},
                                              {"form_cpu_seconds", crowd.form_seconds},
                                              {"spread_cpu_seconds", crowd.spread_seconds},
                                              {"core_percent", crowd.idle_percent},
                                              {"failed_repairs", crowd.failed_repair_count}});
  return crowd;
}

}  // namespace

absl::Status MeasureCopies(Bench& bench) {
  Report& report = bench.report();
  SLIP_ASSIGN_OR_RETURN(const Copied lone, CopyToMembers(bench, bench.options().daemon, 1));
  report.Add({.workload = "copies:lone"},
             {{"ops_per_s", lone.rate}, {"writer_us", lone.writer_us}});
  SLIP_ASSIGN_OR_RETURN(const Copied three, CopyToMembers(bench, bench.options().daemon, 3));
  report.Add(
      {.workload = "copies"},
      {{"ops_per_s", three.rate}, {"writer_us", three.writer_us}, {"peer_us", three.peer_us}});
  report.Add(AtMost(1.3, "copies: processor time of the writer / a lone node"),
             three.writer_us / lone.writer_us);
  report.Add(AtMost(0.7, "copies: processor time of a peer / a lone node"),
             three.peer_us / lone.writer_us);
  if (const std::string& baseline = bench.options().baseline; !baseline.empty()) {
    SLIP_ASSIGN_OR_RETURN(const Copied before, CopyToMembers(bench, baseline, 3));
    report.Add(
        {.workload = "copies", .system = "baseline"},
        {{"ops_per_s", before.rate}, {"writer_us", before.writer_us}, {"peer_us", before.peer_us}});
    report.Add(AtLeast(1, "copies: three nodes / baseline"), three.rate / before.rate);
  }
  SLIP_ASSIGN_OR_RETURN(const double redis, CopyToReplicas(bench, kRedisProgram));
  report.Add({.workload = "copies", .system = "redis"}, {{"ops_per_s", redis}});
  report.Add(AtLeast(1.2, "copies: three nodes / redis with two replicas"), three.rate / redis);
  if (!HasValkey()) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const double valkey, CopyToReplicas(bench, kValkeyProgram));
  report.Add({.workload = "copies", .system = "valkey"}, {{"ops_per_s", valkey}});
  report.Add(AtLeast(1.25, "copies: three nodes / valkey with two replicas"), three.rate / valkey);
  return absl::OkStatus();
}

absl::Status MeasureManyMembers(Bench& bench) {
  Report& report = bench.report();
  SLIP_ASSIGN_OR_RETURN(const Crowd three, MeasureCrowd(bench, "many_members", 3));
  report.Add({.workload = "many_members:three"}, {{"spread_cpu_seconds", three.spread_seconds}});
  const size_t count = std::clamp<size_t>(bench.Scaled(32), kManyMembersMin, 32);
  SLIP_ASSIGN_OR_RETURN(const Crowd many, MeasureCrowd(bench, "many_members", count));
  report.Add(AtMost(15, "many_members: seconds of processor time to form"), many.form_seconds);
  report.Add(AtMost(15, "many_members: processor time to spread keys / that of three"),
             many.spread_seconds / three.spread_seconds);
  report.Add(AtMost(1, "many_members: % of a core that an idle node takes"), many.idle_percent);
  return absl::OkStatus();
}

absl::Status MeasureMostMembers(Bench& bench) {
  const size_t count = std::clamp<size_t>(bench.Scaled(64), kManyMembersMin, 64);
  SLIP_ASSIGN_OR_RETURN(const Crowd most, MeasureCrowd(bench, "most_members", count));
  bench.report().Add(AtMost(0, "most_members: repairs that fail"), most.failed_repair_count);
  return absl::OkStatus();
}

}  // namespace slipstream::bench
