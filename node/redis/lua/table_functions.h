// Lua's functions on tables that can run long, in a form that heeds the limits. Memory does not
// bound them: a table of thirty elements can have a length of a billion.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_TABLE_FUNCTIONS_H_
#define SLIPSTREAM_NODE_REDIS_LUA_TABLE_FUNCTIONS_H_

#include <lua5.1/lua.hpp>

namespace slipstream::node::redis {

// Replaces unpack, and concat, insert, maxn, remove and sort of `table`. May raise an error.
void ReplaceTableFunctions(lua_State* state);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_TABLE_FUNCTIONS_H_
