// server_compare: what the daemon does through gRPC, against an empty echo and Redis on the same
// machine.
//
//   bazel run //tests/bench:server_compare [-- --rounds=3 --scale=1 --json=FILE]
//
// Each round starts the servers anew, on loopback and temporary directories, and runs every
// workload with the same client code; what is printed are the medians of the rounds. Nothing else
// should run on the machine. Client and server share its cores.

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <ctime>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "base/status_macros.h"
#include "tests/bench/bars.h"
#include "tests/bench/child_process.h"
#include "tests/bench/load.h"
#include "tests/bench/redis_server.h"
#include "tests/bench/result_row.h"
#include "tests/bench/temporary_directory.h"
#include "tests/bench/user_path.h"

namespace slipstream::bench {
namespace {

struct Flags {
  std::string daemon = "node/slipstreamd";
  std::string echo = "tests/bench/echo_server";
  std::string slipctl = "cli/slipctl";
  std::string directory = "/tmp";
  std::string json;
  size_t rounds = 3;
  double scale = 1;
  bool unary_only = false;
};

// All empty: none.
struct Encryption {
  std::string suffix;  // Of the workloads.
  std::string node_directory;
  std::string client_directory;
};

absl::StatusOr<absl::Duration> CpuTimeOf(const ChildProcess& process) {
  clockid_t clock = 0;
  timespec time = {};
  if (clock_getcpuclockid(process.pid(), &clock) != 0 || clock_gettime(clock, &time) != 0)
    return absl::UnavailableError("the server's processor time cannot be read");
  return absl::DurationFromTimespec(time);
}

class Comparison {
 public:
  explicit Comparison(const Flags& flags) : flags_(flags) {}

  absl::StatusOr<Results> Run() {
    const TemporaryDirectory certificates(flags_.directory);
    SLIP_ASSIGN_OR_RETURN(const Encryption tls, MakeCertificates(certificates.path()));
    for (size_t round = 0; round < flags_.rounds; ++round) {
      for (const Encryption& encryption : {Encryption(), tls}) {
        SLIP_RETURN_IF_ERROR(RunEcho(encryption));
        SLIP_RETURN_IF_ERROR(RunDaemonUnary(encryption));
      }
      if (flags_.unary_only) continue;
      SLIP_RETURN_IF_ERROR(RunDaemonPipeline());
      SLIP_RETURN_IF_ERROR(RunDaemonWithSync());
      SLIP_RETURN_IF_ERROR(RunCommands());
      SLIP_RETURN_IF_ERROR(RunRedisWithInterval());
      SLIP_RETURN_IF_ERROR(RunRedisWithSync());
    }
    return std::move(results_);
  }

  // The rate of unary calls says as much about the client as about the server.
  void PrintCpuTimes() const {
    std::printf("\nprocessor time of the server for one call\n");
    for (const auto& [row, rounds] : cpu_us_)
      std::printf("%-34s %7.1f us\n", row.c_str(), MedianOf(rounds));
  }

 private:
  size_t Scaled(size_t count) const {
    return std::max<size_t>(1, static_cast<size_t>(static_cast<double>(count) * flags_.scale));
  }

  using Load = absl::StatusOr<LoadResult> (*)(const LoadOptions&);

  absl::Status Measure(Load load, const std::string& workload, const std::string& engine,
                       const LoadOptions& options) {
    const absl::StatusOr<LoadResult> result = load(options);
    if (!result.ok()) {
      return absl::Status(result.status().code(),
                          absl::StrCat(workload, " ", engine, ": ", result.status().message()));
    }
    results_[{workload, engine}].push_back({.workload = workload,
                                            .engine = engine,
                                            .ops_per_s = result->operations_per_second,
                                            .p50_us = result->p50_us,
                                            .p99_us = result->p99_us,
                                            .p999_us = result->p999_us,
                                            .seconds = result->seconds});
    return absl::OkStatus();
  }

  absl::Status Unary(const ChildProcess& server, const std::string& workload,
                     const std::string& engine, LoadOptions options, LoadKind kind) {
    options.kind = kind;
    SLIP_ASSIGN_OR_RETURN(const absl::Duration before, CpuTimeOf(server));
    SLIP_RETURN_IF_ERROR(
        Measure(engine == "redis" ? RunRedisLoad : RunUnaryLoad, workload, engine, options));
    SLIP_ASSIGN_OR_RETURN(const absl::Duration after, CpuTimeOf(server));
    cpu_us_[absl::StrCat(workload, " ", engine)].push_back(
        absl::ToDoubleMicroseconds(after - before) / static_cast<double>(options.operations));
    return absl::OkStatus();
  }

  absl::Status Pipeline(const std::string& workload, LoadOptions options, LoadKind kind) {
    options.kind = kind;
    return Measure(RunPipelineLoad, workload, "slipstream", options);
  }

  absl::Status Redis(const std::string& workload, LoadOptions options, LoadKind kind) {
    options.kind = kind;
    return Measure(RunRedisLoad, workload, "redis", options);
  }

  absl::StatusOr<Encryption> MakeCertificates(const std::string& directory) const {
    const Encryption tls{.suffix = "_tls",
                         .node_directory = directory + "/node",
                         .client_directory = directory + "/client"};
    for (std::vector<std::string> command : std::vector<std::vector<std::string>>{
             {"init"},
             {"node", "n1", "--host=127.0.0.1", "--out", tls.node_directory},
             {"client", "load", "--role=writer", "--out", tls.client_directory}}) {
      command.insert(command.begin(), {flags_.slipctl, "cert"});
      command.push_back(absl::StrCat("--ca-dir=", directory, "/ca"));
      SLIP_RETURN_IF_ERROR(ChildProcess::OutputOf(command).status());
    }
    return tls;
  }

  absl::Status RunEcho(const Encryption& encryption) {
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<ChildProcess> echo,
                          ChildProcess::Start({flags_.echo, encryption.node_directory}));
    const LoadOptions options{.address = echo->address(),
                              .operations = Scaled(60'000),
                              .in_flight = 128,
                              .verifies = false,
                              .tls_directory = encryption.client_directory};
    SLIP_RETURN_IF_ERROR(
        Unary(*echo, "unary_put" + encryption.suffix, "echo", options, LoadKind::kPut));
    return Unary(*echo, "unary_get" + encryption.suffix, "echo", options, LoadKind::kGet);
  }

  absl::StatusOr<std::unique_ptr<ChildProcess>> StartDaemon(const TemporaryDirectory& directory,
                                                            const std::string& sync,
                                                            const Encryption& encryption = {}) {
    std::vector<std::string> command = {flags_.daemon, "--listen=127.0.0.1:0",
                                        absl::StrCat("--data-dir=", directory.path(), "/data"),
                                        absl::StrCat("--sync=", sync)};
    if (!encryption.node_directory.empty()) {
      command.push_back("--tls-dir=" + encryption.node_directory);
    }
    return ChildProcess::Start(command);
  }

  LoadOptions PipelineOptions(const std::string& address) const {
    return {.address = address,
            .operations = Scaled(1'000'000),
            .in_flight = 6,
            .streams = 2,
            .group_size = 256,
            .key_count = Scaled(100'000)};
  }

  // A daemon of its own for the unary calls: what the pipeline leaves for the background is not
  // theirs.
  absl::Status RunDaemonUnary(const Encryption& encryption) {
    const TemporaryDirectory directory(flags_.directory);
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<ChildProcess> daemon,
                          StartDaemon(directory, "interval:100", encryption));
    LoadOptions fill = PipelineOptions(daemon->address());
    fill.tls_directory = encryption.client_directory;
    fill.kind = LoadKind::kPut;
    fill.operations = fill.key_count;
    SLIP_RETURN_IF_ERROR(RunPipelineLoad(fill).status());
    LoadOptions unary = fill;
    unary.operations = Scaled(60'000);
    unary.in_flight = 128;
    SLIP_RETURN_IF_ERROR(
        Unary(*daemon, "unary_put" + encryption.suffix, "slipstream", unary, LoadKind::kPut));
    return Unary(*daemon, "unary_get" + encryption.suffix, "slipstream", unary, LoadKind::kGet);
  }

  // A sync each second, as Redis's "everysec".
  absl::Status RunDaemonPipeline() {
    const TemporaryDirectory directory(flags_.directory);
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<ChildProcess> daemon,
                          StartDaemon(directory, "interval:1000"));
    const LoadOptions pipeline = PipelineOptions(daemon->address());
    SLIP_RETURN_IF_ERROR(Pipeline("pipeline_put_interval", pipeline, LoadKind::kPut));
    return Pipeline("pipeline_get", pipeline, LoadKind::kGet);
  }

  absl::Status RunDaemonWithSync() {
    const TemporaryDirectory directory(flags_.directory);
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<ChildProcess> daemon,
                          StartDaemon(directory, "always"));
    const LoadOptions pipeline = PipelineOptions(daemon->address());
    LoadOptions unary = pipeline;
    unary.operations = Scaled(4'000);
    unary.in_flight = 1;
    SLIP_RETURN_IF_ERROR(Unary(*daemon, "unary_put_always_1", "slipstream", unary, LoadKind::kPut));
    unary.operations = Scaled(40'000);
    unary.in_flight = 64;
    SLIP_RETURN_IF_ERROR(
        Unary(*daemon, "unary_put_always_64", "slipstream", unary, LoadKind::kPut));
    return Pipeline("pipeline_put_always", pipeline, LoadKind::kPut);
  }

  // What a user waits for who types a command.
  absl::Status RunCommands() {
    const TemporaryDirectory directory(flags_.directory);
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<ChildProcess> daemon,
                          StartDaemon(directory, "interval:1000"));
    LoadOptions options = PipelineOptions(daemon->address());
    options.key_count = 10 * Scaled(100'000);
    options.operations = options.key_count;
    options.kind = LoadKind::kPut;
    SLIP_RETURN_IF_ERROR(RunPipelineLoad(options).status());
    options.slipctl = flags_.slipctl;
    options.operations = Scaled(500);
    SLIP_RETURN_IF_ERROR(Measure(RunGetCommands, "command_get", "slipstream", options));
    return Measure(RunScanCommands, "command_scan", "slipstream", options);
  }

  // As Redis's own benchmark program by default, 50 connections; each with 32 commands under way,
  // that is about as many as the groups of our streams hold.
  LoadOptions RedisLoad(const RedisServer& redis) const {
    LoadOptions options = PipelineOptions(redis.address);
    options.in_flight = 50;
    options.group_size = 32;
    return options;
  }

  absl::Status RunRedisWithInterval() {
    const TemporaryDirectory directory(flags_.directory);
    SLIP_ASSIGN_OR_RETURN(const RedisServer redis, StartRedis({directory.path(), "everysec"}));
    const LoadOptions pipelined = RedisLoad(redis);
    LoadOptions unary = pipelined;
    unary.operations = Scaled(200'000);
    unary.in_flight = 128;
    unary.group_size = 1;
    SLIP_RETURN_IF_ERROR(Redis("pipeline_put_interval", pipelined, LoadKind::kPut));
    SLIP_RETURN_IF_ERROR(Unary(*redis.process, "unary_put", "redis", unary, LoadKind::kPut));
    SLIP_RETURN_IF_ERROR(Unary(*redis.process, "unary_get", "redis", unary, LoadKind::kGet));
    return Redis("pipeline_get", pipelined, LoadKind::kGet);
  }

  absl::Status RunRedisWithSync() {
    const TemporaryDirectory directory(flags_.directory);
    SLIP_ASSIGN_OR_RETURN(const RedisServer redis, StartRedis({directory.path(), "always"}));
    return Redis("pipeline_put_always", RedisLoad(redis), LoadKind::kPut);
  }

  const Flags flags_;
  Results results_;
  std::map<std::string, std::vector<double>> cpu_us_;  // By workload and engine, of each round.
};

Bar Ratio(const std::string& name, const RowField& numerator, const RowField& denominator,
          double bar) {
  return {.name = name, .numerator = numerator, .denominator = denominator, .bar = bar};
}

std::vector<Bar> ServerBars() {
  const RowField unary_put = {.workload = "unary_put", .engine = "slipstream"};
  const RowField unary_get = {.workload = "unary_get", .engine = "slipstream"};
  std::vector<Bar> bars = {
      Ratio("unary puts / empty echo", unary_put, {.workload = "unary_put", .engine = "echo"}, 0.9),
      Ratio("unary gets / empty echo", unary_get, {.workload = "unary_get", .engine = "echo"}, 0.8),
      Ratio("pipelined puts / unary puts",
            {.workload = "pipeline_put_interval", .engine = "slipstream"}, unary_put, 10),
      Ratio("pipelined gets / unary gets", {.workload = "pipeline_get", .engine = "slipstream"},
            unary_get, 10),
      Ratio("synced puts, 64 in flight / 1",
            {.workload = "unary_put_always_64", .engine = "slipstream"},
            {.workload = "unary_put_always_1", .engine = "slipstream"}, 10),
      {.name = "slipctl: ms that a scan of ten keys takes beyond a get",
       .numerator = {.workload = "command_scan",
                     .engine = "slipstream",
                     .field = &ResultRow::p50_us},
       .subtrahend =
           RowField{.workload = "command_get", .engine = "slipstream", .field = &ResultRow::p50_us},
       .divisor = 1000,
       .direction = Bar::Direction::kAtMost,
       .bar = 3}};
  for (const auto& [workload, bar] :
       {std::pair("pipeline_put_interval", 1.3), std::pair("pipeline_put_always", 1.3),
        std::pair("pipeline_get", 1.5)}) {
    bars.push_back(Ratio(absl::StrCat(workload, ": slipstream / redis pipelined by 32"),
                         {.workload = workload, .engine = "slipstream"},
                         {.workload = workload, .engine = "redis"}, bar));
  }
  for (const std::string workload : {"unary_put", "unary_get"}) {
    bars.push_back({.name = workload + ": what TLS leaves / what it leaves of the echo",
                    .numerator = {.workload = workload + "_tls", .engine = "slipstream"},
                    .denominator = RowField{.workload = workload, .engine = "slipstream"},
                    .relative_to_engine = "echo",
                    .bar = 1});
  }
  return bars;
}

int Run(int argc, char** argv) {
  Flags flags;
  CLI::App app("Measures slipstreamd against an empty gRPC echo and Redis.");
  app.add_option("--rounds", flags.rounds, "Rounds to take the median of")
      ->check(CLI::Range(1, 99));
  app.add_option("--scale", flags.scale, "Factor on all operation counts");
  app.add_flag("--unary-only", flags.unary_only, "Only unary calls beside the echo");
  app.add_option("--directory", flags.directory, "Where the data directories go");
  app.add_option("--json", flags.json, "File for one JSON object a row");
  app.add_option("--daemon", flags.daemon, "The slipstreamd to measure");
  app.add_option("--echo", flags.echo, "The echo server");
  app.add_option("--slipctl", flags.slipctl, "The slipctl to measure");
  CLI11_PARSE(app, argc, argv);
  flags.directory = UserPath(flags.directory);
  Comparison comparison(flags);
  const absl::StatusOr<Results> results = comparison.Run();
  if (!results.ok()) {
    std::fprintf(stderr, "server_compare: %s\n", results.status().ToString().c_str());
    return 1;
  }
  PrintTable(*results);
  comparison.PrintCpuTimes();
  PrintBars(ServerBars(), *results);
  if (!flags.json.empty() && !WriteJson(*results, UserPath(flags.json))) {
    std::fprintf(stderr, "server_compare: cannot write %s\n", flags.json.c_str());
    return 1;
  }
  return 0;
}

}  // namespace
}  // namespace slipstream::bench

int main(int argc, char** argv) {
  // As slipstreamd does.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  return slipstream::bench::Run(argc, argv);
}
