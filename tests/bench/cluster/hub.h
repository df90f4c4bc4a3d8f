// Hub: three members with certificates, which offer `config/` to edges.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_HUB_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_HUB_H_

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "node/mirror/testing/memory_side.h"
#include "node/tls/transport_security.h"
#include "slipstream/v1/kv.grpc.pb.h"
#include "tests/bench/cluster/bench.h"

namespace slipstream::bench {

inline constexpr char kConfigPrefix[] = "config/";

// Returns a key of 20 bytes in that prefix.
std::string ConfigKey(size_t number);

// Not thread-safe, but for Put.
class Hub {
 public:
  explicit Hub(const BenchOptions& options) : options_(options), directory_(options.directory) {}

  // Starts the members with `key_count` keys of 100 bytes in `config/`.
  absl::Status Start(size_t key_count);
  // Adds so many keys outside of it.
  absl::Status AddOtherKeys(size_t count);

  // Makes the anchor of its own prefix `NAME/`, and a certificate. Returns the directory of that.
  absl::StatusOr<std::string> AddEdge(const std::string& name);
  // A put at QUORUM, which may take two seconds, as with slipctl.
  absl::Status Put(const std::string& key, const std::string& value) const;

  Cluster& cluster() { return *cluster_; }
  std::vector<std::string> addresses() const;
  // The keys with which it was started.
  const node::MemoryKeys& config() const { return config_; }

 private:
  absl::Status Certify(std::vector<std::string> words);
  absl::Status Load(size_t count, absl::FunctionRef<std::string(size_t)> key_of);

  const BenchOptions& options_;
  const TemporaryDirectory directory_;
  std::unique_ptr<Cluster> cluster_;
  std::unique_ptr<v1::KvService::Stub> kv_;
  node::MemoryKeys config_;
};

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_HUB_H_
