// math.random with a generator for each run. Lua's own is shared by all threads, and gives the same
// numbers on every node.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_RANDOM_FUNCTIONS_H_
#define SLIPSTREAM_NODE_REDIS_LUA_RANDOM_FUNCTIONS_H_

#include <lua5.1/lua.hpp>

namespace slipstream::node::redis {

// Replaces random and randomseed. A seed gives the numbers that it gives on Redis. May raise an
// error.
void ReplaceRandomFunctions(lua_State* state);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_RANDOM_FUNCTIONS_H_
