// The calls of a plain user. Each runs through node/service in the steps that node/rpc takes, or
// through the Redis port's own code. The user reads no field `incomplete`: an answer is an answer.
#ifndef SLIPSTREAM_TESTS_SIM_PLAIN_CALLS_H_
#define SLIPSTREAM_TESTS_SIM_PLAIN_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim::plain {

// That of the libraries.
inline constexpr absl::Duration kCallTimeout = absl::Seconds(10);

enum class Call {
  // These write `value` to their keys; an empty one deletes them.
  kPut,
  kBatch,
  kPipelinedPut,
  kTransactionPut,
  // These read their keys.
  kGet,
  kMultiGet,
  kPipelinedGet,
  kTransactionGet,
  kIfAbsent,  // A condition, and no write. Its number is 1 if the key is present.
  kIncrement,
  // The key of these is a prefix.
  kList,
  kScan,
  kCount,
  kWatch,  // Answers with what it has gathered at the first `current` after `watch_time`.
  kDeletePrefix,
  // Its keys are the words of a command. Those that begin with "sess:" have the mode `session`.
  kRedis,
};

absl::string_view NameOf(Call call);

struct Request {
  Call call = Call::kGet;
  std::vector<std::string> keys;
  std::string value = {};
  absl::Duration watch_time = {};
};

struct Answer {
  absl::Status status = {};
  std::map<std::string, std::string> found = {};
  uint64_t number = 0;  // A count, a sum, or the reply of the Redis port, where null is 0.
};

using OnAnswer = std::function<void(Answer)>;

// Both run `on_answer` once, if the life of `host` lasts; it must be running. The client has gone
// at `deadline`.
void ServeCall(NodeHost& host, World& world, Request request, absl::Time deadline,
               OnAnswer on_answer);
// The result must be kept until then.
std::shared_ptr<void> ServeRedis(NodeHost& host, World& world,
                                 const std::vector<std::string>& words, absl::Time deadline,
                                 OnAnswer on_answer);

}  // namespace slipstream::sim::plain

#endif  // SLIPSTREAM_TESTS_SIM_PLAIN_CALLS_H_
