// The little that the port has of pub/sub: clients may listen to the channels of a Sentinel.
#ifndef SLIPSTREAM_NODE_REDIS_COMMANDS_SUBSCRIPTIONS_H_
#define SLIPSTREAM_NODE_REDIS_COMMANDS_SUBSCRIPTIONS_H_

#include <string>

#include "node/redis/commands/command.h"
#include "node/redis/group/sentinel_events.h"

namespace slipstream::node::redis {

inline bool HasSubscribed(const ClientState& client) {
  return !client.channels.empty() || !client.patterns.empty();
}

// Returns the messages in which `client` hears of `event`; nothing if it does not listen.
std::string MessagesOf(const SentinelEvent& event, const ClientState& client);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_COMMANDS_SUBSCRIPTIONS_H_
