// RedisCluster: Redis or Valkey with two replicas, each of which syncs every write.
#ifndef SLIPSTREAM_TESTS_BENCH_CLUSTER_REDIS_CLUSTER_H_
#define SLIPSTREAM_TESTS_BENCH_CLUSTER_REDIS_CLUSTER_H_

#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tests/bench/cluster/bench.h"
#include "tests/bench/cluster/session_store.h"
#include "tests/bench/redis_server.h"
#include "tests/bench/temporary_directory.h"

namespace slipstream::bench {

inline constexpr char kValkeyProgram[] = "valkey-server";

// Whether that program is on the PATH.
bool HasValkey();

struct RedisFlavor {
  std::string system;  // Its name in a report.
  std::string program;
};
RedisFlavor ValkeyOrRedis();

// Not thread-safe.
class RedisCluster final : public SessionStore {
 public:
  // As many are in flight as with Slipstream, but on 50 connections.
  static Puts PutsOf(size_t count) {
    return {.count = count, .group_size = 32, .groups_in_flight = 50};
  }

  // Starts the three in new directories of `parent`, and returns when the replicas follow.
  absl::Status Start(const std::string& program, const std::string& parent,
                     const std::vector<std::string>& environment = {});

  const std::string& redis_address() const override { return servers_[0].address; }
  // Goes by the number of keys.
  absl::Status AwaitEqual() const override;
  absl::Status FailOver() override;
  absl::Duration ProcessorTime() const override;

 private:
  // Waits until each replica answers `command` with something that has `words`.
  absl::Status AwaitReplicas(const std::string& command, const std::string& words) const;

  std::deque<TemporaryDirectory> directories_;
  std::vector<RedisServer> servers_;
};

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_CLUSTER_REDIS_CLUSTER_H_
