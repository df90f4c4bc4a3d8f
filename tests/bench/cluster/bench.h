// Bench: what the scenarios of cluster_compare share.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_BENCH_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_BENCH_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "tests/bench/cluster/cluster.h"
#include "tests/bench/cluster/report.h"
#include "tests/bench/load.h"
#include "tests/bench/temporary_directory.h"

namespace slipstream::bench {

struct BenchOptions {
  std::string daemon = "node/slipstreamd";
  std::string slipctl = "cli/slipctl";
  std::string cloud_disk = "tests/bench/cloud_disk.so";
  std::string baseline;  // An earlier slipstreamd; may be empty.
  std::string directory = "/tmp";
  double scale = 1;
  size_t steady_seconds = 300;  // For how long MeasureSteadyTtl writes; not scaled.
};

// Puts of 100 random bytes under keys of 16, on one connection.
struct Puts {
  // Before scaling.
  size_t count = 0;
  // A group of one is a unary call, to one of 100,000 keys; a pipeline writes each key once.
  size_t group_size = 256;
  size_t groups_in_flight = 6;

  static Puts Unary(size_t count) {
    return {.count = count, .group_size = 1, .groups_in_flight = 64};
  }
};

// Writes keys with values of 100 bytes for `slipctl import`, and returns the path of the file.
absl::StatusOr<std::string> WriteImportFile(const TemporaryDirectory& directory, size_t key_count);

// Not thread-safe; lasts for the rounds of all scenarios.
class Bench {
 public:
  static constexpr size_t kManyKeys = 1'000'000;

  explicit Bench(const BenchOptions& options) : options_(options) {}

  const BenchOptions& options() const { return options_; }
  Report& report() { return report_; }

  // Returns at least 1.
  size_t Scaled(size_t count) const;
  LoadOptions LoadOf(const Puts& puts, const std::string& address) const;

  // Runs `load`, reports it with the workload and the system of `subject`, and returns its rate.
  absl::StatusOr<double> Measure(Subject subject, const LoadOptions& load);
  // Runs `slipctl import` to its end. Any thread may call this.
  absl::Status Import(const std::string& path, const Daemon& member) const;

  absl::StatusOr<std::unique_ptr<Cluster>> EmptyCluster(size_t member_count = 3) const;
  // Returns three members at rest with kManyKeys, scaled. They are filled once, and then run for as
  // long as this object lasts.
  absl::StatusOr<Cluster*> FullCluster();

 private:
  const BenchOptions options_;
  Report report_;
  std::unique_ptr<Cluster> full_;
};

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_BENCH_H_
