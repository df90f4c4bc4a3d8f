// CloudDisk: the switch of cloud_disk_preload.cc, so that servers can be filled on the real disk.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_CLOUD_DISK_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_CLOUD_DISK_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tests/bench/cluster/bench.h"
#include "tests/bench/temporary_directory.h"

namespace slipstream::bench {

// Thread-compatible.
class CloudDisk {
 public:
  explicit CloudDisk(const BenchOptions& options);

  // Each server that starts with these variables has a volume of its own.
  std::vector<std::string> Environment() const;
  // Slows them all for good. NOT_FOUND without the library, of which the loader only warns.
  absl::Status SwitchOn();

 private:
  const std::string library_;
  const TemporaryDirectory directory_;
  const std::string switch_path_;
};

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_CLOUD_DISK_H_
