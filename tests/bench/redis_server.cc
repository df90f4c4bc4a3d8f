#include "tests/bench/redis_server.h"

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "tests/bench/free_port.h"

namespace slipstream::bench {
namespace {

// Another process may take a port that was free a moment ago.
constexpr int kAttempts = 5;

absl::StatusOr<RedisServer> TryStart(const RedisOptions& options) {
  SLIP_ASSIGN_OR_RETURN(const uint16_t port, FreePort());
  RedisServer server;
  server.address = absl::StrCat("127.0.0.1:", port);
  // Rewriting the file would fork it in the middle of a run: off, which is in its favour.
  std::vector<std::string> arguments = {"redis-server",
                                        "--bind",
                                        "127.0.0.1",
                                        "--port",
                                        absl::StrCat(port),
                                        "--dir",
                                        options.directory,
                                        "--save",
                                        "",
                                        "--appendonly",
                                        "yes",
                                        "--appendfsync",
                                        options.appendfsync,
                                        "--auto-aof-rewrite-percentage",
                                        "0",
                                        "--repl-diskless-sync-delay",
                                        "0",
                                        "--daemonize",
                                        "no"};
  if (!options.primary.empty()) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(options.primary, ':');
    arguments.insert(arguments.end(), {"--replicaof", parts.first, parts.second});
  }
  SLIP_ASSIGN_OR_RETURN(
      server.process, ChildProcess::StartUntil(options.program, std::move(arguments),
                                               "Ready to accept connections", options.environment));
  return server;
}

}  // namespace

absl::StatusOr<RedisServer> StartRedis(const RedisOptions& options) {
  absl::StatusOr<RedisServer> server = TryStart(options);
  for (int attempt = 1; attempt < kAttempts && !server.ok(); ++attempt) {
    server = TryStart(options);
  }
  if (server.ok()) return server;
  return absl::UnavailableError(
      absl::StrCat("redis, which tools/setup.sh --all installs: ", server.status().message()));
}

}  // namespace slipstream::bench
