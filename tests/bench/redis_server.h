// StartRedis: Redis 7.0 as a server under measurement.
#ifndef SLIPSTREAM_TESTS_BENCH_REDIS_SERVER_H_
#define SLIPSTREAM_TESTS_BENCH_REDIS_SERVER_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tests/bench/child_process.h"

namespace slipstream::bench {

struct RedisServer {
  std::unique_ptr<ChildProcess> process;
  std::string address;  // "127.0.0.1:PORT".
};

// The program of Debian's redis-tools, which calls it so: what it does depends on the name by which
// it is called.
inline constexpr char kRedisProgram[] = "redis-check-rdb";

struct RedisOptions {
  std::string directory;    // For its append-only file, and nothing else.
  std::string appendfsync;  // "everysec" or "always".
  std::string program = kRedisProgram;
  std::string primary = {};  // The address of the server whose replica it is; may be empty.
  std::vector<std::string> environment = {};  // Further variables, each as NAME=VALUE.
};

// Starts one on a free port of loopback, and returns when it takes connections. UNAVAILABLE if it
// cannot be started.
absl::StatusOr<RedisServer> StartRedis(const RedisOptions& options);

}  // namespace slipstream::bench

#endif  // SLIPSTREAM_TESTS_BENCH_REDIS_SERVER_H_
