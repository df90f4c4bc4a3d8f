// The functions of Lua's table `string` that can run long, in a form that heeds the limits.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_STRING_FUNCTIONS_H_
#define SLIPSTREAM_NODE_REDIS_LUA_STRING_FUNCTIONS_H_

#include <lua5.1/lua.hpp>

namespace slipstream::node::redis {

// Replaces find, gfind, gmatch, gsub, match and rep. May raise an error.
void ReplaceStringFunctions(lua_State* state);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_STRING_FUNCTIONS_H_
