// cluster_compare: what three daemons on one machine do, beside other stores and a baseline.
//
//   bazel run //tests/bench:cluster_compare [-- --scenario=quorum,join --json=FILE]
//
// cluster/scenarios.h says what each figure measures. It prints the medians of the rounds. Nothing
// else should run on the machine: the client and all members share its cores and its disk.

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <fstream>
#include <string>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "base/status_macros.h"
#include "tests/bench/cluster/bench.h"
#include "tests/bench/cluster/edge_scenarios.h"
#include "tests/bench/cluster/port_scenarios.h"
#include "tests/bench/cluster/scenarios.h"
#include "tests/bench/cluster/serial_scenarios.h"
#include "tests/bench/user_path.h"

namespace slipstream::bench {
namespace {

struct Scenario {
  const char* name;
  absl::Status (*measure)(Bench&);
};

// Those on the full cluster come last, as it would disturb the others.
constexpr Scenario kScenarios[] = {
    {"copies", MeasureCopies},
    {"many_members", MeasureManyMembers},
    {"most_members", MeasureMostMembers},
    {"quorum", MeasureQuorum},
    {"serial_cas", MeasureSerialCas},
    {"serial_incr", MeasureSerialIncrement},
    {"serial_failover", MeasureSerialFailover},
    {"one", MeasureOne},
    {"idle", MeasureIdle},
    {"watchers", MeasureWatchers},
    {"import", MeasureImport},
    {"repair_cost", MeasureRepairCost},
    {"sessions", MeasureSessions},
    {"redis_port", MeasureRedisPort},
    {"session_load", MeasureSessionLoad},
    {"session_failover", MeasureSessionFailover},
    {"beyond_memory", MeasureBeyondMemory},
    {"ping_beside_import", MeasurePingBesideImport},
    {"steady_ttl", MeasureSteadyTtl},
    {"deleted_at_rest", MeasureDeletedAtRest},
    {"member_change", MeasureMemberChange},
    {"edge_daemons", MeasureEdgeDaemons},
    {"idle_edges", MeasureIdleEdges},
    {"thousand_edges", MeasureThousandEdges},
    {"mirror_comparison", MeasureMirrorComparison},
    {"fetch", MeasureFetch},
    {"partition", MeasurePartition},
    {"partition_cold", MeasureColdPartition},
    {"few_missed", MeasureFewMissed},
    {"catch_up", MeasureCatchUp},
    {"catch_up_load", MeasureCatchUpUnderLoad},
    {"join", MeasureJoin},
    {"join_under_load", MeasureJoinUnderLoad},
};

absl::Status Measure(Bench& bench, const std::vector<std::string>& names, size_t round_count) {
  for (const Scenario& scenario : kScenarios) {
    if (std::find(names.begin(), names.end(), scenario.name) == names.end()) continue;
    for (size_t round = 1; round <= round_count; ++round) {
      std::fprintf(stderr, "%s, round %zu of %zu\n", scenario.name, round, round_count);
      SLIP_RETURN_IF_ERROR(scenario.measure(bench));
    }
  }
  return absl::OkStatus();
}

int Run(int argc, char** argv) {
  BenchOptions options;
  std::vector<std::string> names;
  for (const Scenario& scenario : kScenarios) names.push_back(scenario.name);
  size_t round_count = 3;
  std::string json;
  CLI::App app("Measures a cluster of three slipstreamd, beside other stores and a baseline.");
  app.add_option("--scenario", names, "What to measure, with commas; by default all")
      ->delimiter(',')
      ->check(CLI::IsMember(names));
  app.add_option("--rounds", round_count, "Rounds to take the median of")->check(CLI::Range(1, 99));
  app.add_option("--scale", options.scale, "Factor on all counts; the bars are meant for 1")
      ->check(CLI::Range(0.0001, 100.0));
  app.add_option("--steady-seconds", options.steady_seconds,
                 "How long \"steady_ttl\" writes, 300 by default; \"sessions\" takes two fifths")
      ->check(CLI::Range(1, 86'400));
  app.add_option("--json", json, "File for one JSON object a row")->transform(UserPath);
  app.add_option("--directory", options.directory, "Where the data directories go")
      ->transform(UserPath)
      ->check(CLI::ExistingDirectory);
  const auto add_program = [&app](const char* flag, std::string& path, const char* help) {
    app.add_option(flag, path, help)->transform(UserPath)->check(CLI::ExistingFile);
  };
  add_program("--baseline", options.baseline, "An earlier slipstreamd to compare with");
  add_program("--daemon", options.daemon, "The slipstreamd to measure");
  add_program("--slipctl", options.slipctl, "The slipctl that runs the commands");
  add_program("--cloud-disk", options.cloud_disk, "The library that models a cloud's disk");
  CLI11_PARSE(app, argc, argv);

  Bench bench(options);
  absl::Status status = Measure(bench, names, round_count);
  // What was measured before a failure is still worth having.
  bench.report().Print();
  if (!json.empty()) {
    std::ofstream file(json);
    bench.report().WriteJson(file);
    if (!file.flush()) status.Update(absl::UnavailableError("cannot write " + json));
  }
  if (status.ok()) return 0;
  std::fprintf(stderr, "cluster_compare: %s\n", status.ToString().c_str());
  return 1;
}

}  // namespace
}  // namespace slipstream::bench

int main(int argc, char** argv) {
  // As slipstreamd does.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  return slipstream::bench::Run(argc, argv);
}
