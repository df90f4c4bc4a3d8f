// GroupPort: the Redis port of a node in a group, for one life of that node. It has the port's own
// code from the bytes of a request to those of the reply; only threads and sockets are left out.
#ifndef SLIPSTREAM_TESTS_SIM_GROUPS_GROUP_PORT_H_
#define SLIPSTREAM_TESTS_SIM_GROUPS_GROUP_PORT_H_

#include <cstdint>
#include <functional>
#include <list>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/condition.h"
#include "node/calls/access_log.h"
#include "node/redis/conversation.h"
#include "node/redis/format/key_rules.h"
#include "node/redis/group/group.h"
#include "node/threads/call_gate.h"
#include "tests/sim/call_host.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

inline constexpr absl::Duration kDownAfter = absl::Seconds(3);

// Not thread-safe. It is shared, and must outlive the life of its node.
class GroupPort final : public CallHost {
 public:
  using OnReply = std::function<void(const std::string&)>;

  GroupPort(NodeHost* host, World* world);

  void Start();
  // Sends an inline command on a new connection. `on_reply` runs once, if this life lasts.
  void Send(const std::string& command, OnReply on_reply);

  node::redis::Group& group() { return group_; }
  // Beside those that the replica finds.
  std::vector<gossip::Condition>& conditions() { return conditions_; }

 private:
  struct Connection {
    absl::optional<node::redis::Conversation> conversation;
    OnReply on_reply;
  };
  using Place = std::list<Connection>::iterator;

  void Wake();
  void Tick();
  void Serve(Place connection);
  void EndTurn(Place connection);
  void Post(absl::AnyInvocable<void()> task);

  const node::redis::KeyRules rules_ = node::redis::KeyRules::Parse({.keys = "*=local"}).value();
  node::CallGate gate_{node::CallLimits()};
  node::AccessLog access_log_;
  const node::redis::PostToLoop post_ = [this](auto task) { Post(std::move(task)); };
  std::vector<gossip::Condition> conditions_;
  node::redis::Group group_;
  node::redis::PortParts parts_;
  std::list<Connection> connections_;
  uint64_t tick_count_ = 0;
  bool is_woken_ = false;
};

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_GROUPS_GROUP_PORT_H_
