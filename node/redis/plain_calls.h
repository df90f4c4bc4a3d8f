// The commands that need no update, as node/service has a call that does just that. Each gives the
// same reply as its update would.
#ifndef SLIPSTREAM_NODE_REDIS_PLAIN_CALLS_H_
#define SLIPSTREAM_NODE_REDIS_PLAIN_CALLS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/types/optional.h"
#include "node/redis/request.h"
#include "node/service/group_run.h"

namespace slipstream::node::redis {

// Gets that follow each other, or sets, of local keys. They share their trips to the engine and the
// disk. Not thread-safe; owned by a Conversation.
class PlainGroup {
 public:
  // Both must outlive the group.
  PlainGroup(Turn* turn, const ClientState* client) : turn_(*turn), client_(*client) {}

  // Returns whether the command belongs to this group. Its words must live until Answer.
  bool Add(Words words);

  // If that returns false, RunRest must follow. `then` runs as that of Turn::Run.
  bool RunAtOnce();
  void RunRest(absl::AnyInvocable<void()> then);

  // Ends the replies of as many commands as fit into the turn, and returns that number.
  size_t Answer(std::string& replies);

 private:
  Turn& turn_;
  const ClientState& client_;
  std::vector<Operation> operations_;
  std::string keys_;  // One after the other.
  size_t bytes_ = 0;
  bool is_long_write_ = false;
  Access access_ = Access::kRead;
  absl::optional<GroupRun> run_;
};

// An INCR, a plain EXPIRE or their kin, of a serial key. The leader does all of it, so that it
// succeeds even on a busy counter.
absl::optional<Command> LeaderCommandOf(const Request& request, const Plan& plan);
void RunAtLeader(Request& request, Plan plan, Command command, Then then);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_PLAIN_CALLS_H_
