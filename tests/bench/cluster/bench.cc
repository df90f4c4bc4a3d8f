#include "tests/bench/cluster/bench.h"

#include <algorithm>
#include <fstream>

#include "absl/strings/escaping.h"
#include "base/status_macros.h"

namespace slipstream::bench {

absl::StatusOr<std::string> WriteImportFile(const TemporaryDirectory& directory, size_t key_count) {
  const std::string path = directory.path() + "/keys.tsv";
  std::ofstream file(path);
  for (size_t i = 0; i < key_count; ++i) {
    // As text, 75 bytes become 100.
    file << KeyOf(i) << '\t' << absl::Base64Escape(ValueOf(i, 75)) << '\n';
  }
  if (!file.flush()) return absl::UnavailableError("cannot write " + path);
  return path;
}

size_t Bench::Scaled(size_t count) const {
  return std::max<size_t>(1, static_cast<size_t>(static_cast<double>(count) * options_.scale));
}

LoadOptions Bench::LoadOf(const Puts& puts, const std::string& address) const {
  return {.address = address,
          .operations = Scaled(puts.count),
          .in_flight = puts.groups_in_flight,
          .group_size = puts.group_size,
          .key_count = Scaled(puts.group_size == 1 ? 100'000 : kManyKeys)};
}

absl::StatusOr<double> Bench::Measure(Subject subject, const LoadOptions& load) {
  const bool is_unary = load.group_size == 1;
  SLIP_ASSIGN_OR_RETURN(const LoadResult result,
                        is_unary ? RunUnaryLoad(load) : RunPipelineLoad(load));
  subject.api = is_unary ? "unary" : "pipeline";
  subject.level = load.is_quorum ? "quorum" : "one";
  subject.in_flight = load.in_flight * load.group_size;
  report_.Add(subject, {{"ops_per_s", result.operations_per_second},
                        {"p50_us", result.p50_us},
                        {"p99_us", result.p99_us},
                        {"seconds", result.seconds}});
  return result.operations_per_second;
}

absl::Status Bench::Import(const std::string& path, const Daemon& member) const {
  return ChildProcess::OutputOf(
             {options_.slipctl, "import", path, "--timeout=1m", "--endpoint=" + member.address()})
      .status();
}

absl::StatusOr<std::unique_ptr<Cluster>> Bench::EmptyCluster(size_t member_count) const {
  return Cluster::Start(
      {.program = options_.daemon, .parent = options_.directory, .member_count = member_count});
}

absl::StatusOr<Cluster*> Bench::FullCluster() {
  if (full_ == nullptr) {
    SLIP_ASSIGN_OR_RETURN(full_, EmptyCluster());
    SLIP_RETURN_IF_ERROR(
        RunPipelineLoad(LoadOf({.count = kManyKeys}, full_->member(0).address())).status());
  }
  SLIP_RETURN_IF_ERROR(full_->AwaitRest());
  return full_.get();
}

}  // namespace slipstream::bench
