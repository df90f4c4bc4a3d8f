// Between the values of Lua and replies, by the rules of Redis. Each function may raise an error.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_VALUES_H_
#define SLIPSTREAM_NODE_REDIS_LUA_VALUES_H_

#include <lua5.1/lua.hpp>

#include "absl/strings/string_view.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {

// Returns the string or the number at `index`, which lasts while it is on the stack.
absl::string_view TextAt(lua_State* state, int index);
void PushText(lua_State* state, absl::string_view text);
// Pushes a table whose `field` is `text`: "ok" for a status, "err" for an error.
void PushLine(lua_State* state, const char* field, absl::string_view text);

// Takes a reply in RESP2, which Reply has written, off the front of `bytes`, and pushes it.
void PushReply(lua_State* state, absl::string_view& bytes);

// Writes the value on top of the stack. Returns false if that is too deep or has too many elements.
bool WriteValue(lua_State* state, Reply& reply);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_VALUES_H_
