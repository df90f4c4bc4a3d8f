// Between the values of Lua and replies, by the rules of Redis. Each function may raise an error.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_VALUES_H_
#define SLIPSTREAM_NODE_REDIS_LUA_VALUES_H_

#include <lua5.1/lua.hpp>

#include "absl/strings/string_view.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {

// Takes a reply, which Reply has written in either protocol, off the front of `bytes`, and pushes
// it.
void PushReply(lua_State* state, absl::string_view& bytes);

// Pops a value and writes it. One that is too deep or too large exceeds a limit.
// `script_protocol` is that of redis.setresp, and says what a boolean means.
void WriteValue(lua_State* state, Protocol script_protocol, Reply& reply);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_VALUES_H_
