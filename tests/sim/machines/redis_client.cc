#include "tests/sim/machines/redis_client.h"

#include <memory>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "node/calls/access_log.h"
#include "node/redis/conversation.h"
#include "node/redis/format/key_rules.h"
#include "node/redis/turn.h"
#include "node/threads/call_gate.h"
#include "tests/sim/call_host.h"

namespace slipstream::sim {
namespace {

// Longer than any wait of the port.
constexpr absl::Duration kReplyTimeMax = absl::Minutes(1);

// A port with one connection. Not thread-safe.
class RedisConnection final : public CallHost {
 public:
  RedisConnection(NodeHost* host, World* world)
      : CallHost(host, world),
        parts_{.shared = {.service = &service(), .rules = &rules_, .users = [] { return nullptr; }},
               .gate = &gate_,
               .access_log = &access_log_,
               .run_on_write_thread = [this](node::Then then) { RunOnReader(std::move(then)); }},
        conversation_(
            &parts_, &post_, {}, /*identify=*/nullptr, /*has_hung_up=*/[] { return false; },
            /*on_turn_end=*/[] {}) {}

  node::redis::Conversation& conversation() { return conversation_; }

 private:
  void Post(absl::AnyInvocable<void()> task) {
    host_.Soon([self = shared_from_this(), shared = std::make_shared<absl::AnyInvocable<void()>>(
                                               std::move(task))] { (*shared)(); });
  }

  const node::redis::KeyRules rules_ = node::redis::KeyRules::Parse({.keys = "*=session"}).value();
  node::CallGate gate_{node::CallLimits()};
  node::AccessLog access_log_;
  const node::redis::PostToLoop post_ = [this](auto task) { Post(std::move(task)); };
  node::redis::PortParts parts_;
  node::redis::Conversation conversation_;
};

}  // namespace

std::string EncodeRedisRequest(const std::vector<std::string>& words) {
  std::string request = absl::StrCat("*", words.size(), "\r\n");
  for (const std::string& word : words)
    absl::StrAppend(&request, "$", word.size(), "\r\n", word, "\r\n");
  return request;
}

absl::StatusOr<std::string> ReadRedisReply(const std::string& reply) {
  const size_t line_end = reply.find("\r\n");
  const std::string line = reply.substr(1, line_end - 1);
  if (reply[0] == '-') return absl::UnavailableError(line);
  if (reply[0] != '$') return line;
  return line == "-1" ? "" : reply.substr(line_end + 2, reply.size() - line_end - 4);
}

absl::StatusOr<std::string> CallRedis(NodeHost& host, World& world,
                                      const std::vector<std::string>& words) {
  const auto connection = std::make_shared<RedisConnection>(&host, &world);
  node::redis::Conversation& conversation = connection->conversation();
  conversation.Append(EncodeRedisRequest(words));
  conversation.RunTurn();
  world.scheduler.RunUntil(world.scheduler.now() + kReplyTimeMax,
                           [&conversation] { return !conversation.is_busy(); });
  if (!conversation.is_busy() && !conversation.replies().empty())
    return ReadRedisReply(conversation.replies());
  world.failures.Report("liveness", absl::StrCat("the Redis port does not answer ", words[0]));
  return absl::DeadlineExceededError("no reply");
}

}  // namespace slipstream::sim
