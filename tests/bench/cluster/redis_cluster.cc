#include "tests/bench/cluster/redis_cluster.h"

#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/types/span.h"
#include "base/status_macros.h"
#include "tests/bench/child_process.h"
#include "tests/bench/cluster/await.h"

namespace slipstream::bench {
namespace {

absl::StatusOr<std::string> AskRedis(const RedisServer& server, std::vector<std::string> words) {
  words.insert(words.begin(), {"redis-cli", "-e", "-u", "redis://" + server.address});
  return ChildProcess::OutputOf(std::move(words));
}

}  // namespace

bool HasValkey() {
  return ChildProcess::OutputOf({"sh", "-c", absl::StrCat("command -v ", kValkeyProgram)}).ok();
}

RedisFlavor ValkeyOrRedis() {
  if (HasValkey()) return {.system = "valkey", .program = kValkeyProgram};
  return {.system = "redis", .program = kRedisProgram};
}

absl::Status RedisCluster::Start(const std::string& program, const std::string& parent,
                                 const std::vector<std::string>& environment) {
  while (servers_.size() < 3) {
    SLIP_ASSIGN_OR_RETURN(RedisServer server,
                          StartRedis({.directory = directories_.emplace_back(parent).path(),
                                      .appendfsync = "always",
                                      .program = program,
                                      .primary = servers_.empty() ? "" : redis_address(),
                                      .environment = environment}));
    servers_.push_back(std::move(server));
  }
  SLIP_RETURN_IF_ERROR(AwaitReplicas("info", "master_link_status:up"));
  // Until then a replica does not sync what it is sent.
  return AwaitReplicas("info", "aof_rewrite_in_progress:0");
}

absl::Status RedisCluster::AwaitEqual() const {
  SLIP_ASSIGN_OR_RETURN(const std::string count, AskRedis(servers_[0], {"dbsize"}));
  return AwaitReplicas("dbsize", count);
}

absl::Status RedisCluster::FailOver() {
  servers_[0].process->Kill();
  servers_.erase(servers_.begin());
  SLIP_RETURN_IF_ERROR(AskRedis(servers_[0], {"replicaof", "no", "one"}).status());
  const std::pair<std::string, std::string> parts = absl::StrSplit(redis_address(), ':');
  SLIP_RETURN_IF_ERROR(AskRedis(servers_[1], {"replicaof", parts.first, parts.second}).status());
  return AwaitReplicas("info", "master_link_status:up");
}

absl::Duration RedisCluster::ProcessorTime() const {
  absl::Duration sum;
  for (const RedisServer& server : servers_) sum += server.process->ProcessorTime();
  return sum;
}

absl::Status RedisCluster::AwaitReplicas(const std::string& command,
                                         const std::string& words) const {
  for (const RedisServer& replica : absl::MakeConstSpan(servers_).subspan(1)) {
    SLIP_RETURN_IF_ERROR(Await(words, [&] {
      const absl::StatusOr<std::string> answer = AskRedis(replica, {command});
      return answer.ok() && absl::StrContains(*answer, words);
    }));
  }
  return absl::OkStatus();
}

}  // namespace slipstream::bench
