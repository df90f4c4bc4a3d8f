#include "tests/bench/cluster/redis_cluster.h"

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "tests/bench/child_process.h"
#include "tests/bench/cluster/await.h"

namespace slipstream::bench {

bool HasValkey() {
  return ChildProcess::OutputOf({"sh", "-c", absl::StrCat("command -v ", kValkeyProgram)}).ok();
}

absl::Status RedisCluster::Start(const std::string& program, const std::string& parent) {
  while (servers_.size() < 3) {
    SLIP_ASSIGN_OR_RETURN(RedisServer server,
                          StartRedis({.directory = directories_.emplace_back(parent).path(),
                                      .appendfsync = "always",
                                      .program = program,
                                      .primary = servers_.empty() ? "" : address()}));
    servers_.push_back(std::move(server));
  }
  SLIP_RETURN_IF_ERROR(AwaitReplicas("info", "master_link_status:up"));
  // Until then a replica does not sync what it is sent.
  return AwaitReplicas("info", "aof_rewrite_in_progress:0");
}

absl::Status RedisCluster::AwaitReplicas(const std::string& command,
                                         const std::string& words) const {
  for (const RedisServer& replica : absl::MakeConstSpan(servers_).subspan(1)) {
    SLIP_RETURN_IF_ERROR(Await(words, [&] {
      const absl::StatusOr<std::string> answer =
          ChildProcess::OutputOf({"redis-cli", "-u", "redis://" + replica.address, command});
      return answer.ok() && absl::StrContains(*answer, words);
    }));
  }
  return absl::OkStatus();
}

}  // namespace slipstream::bench
