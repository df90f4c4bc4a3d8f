// The part of Lua's library that scripts get.
//
// A count of instructions does not see into the functions that are written in C. So those that can
// run long, or whose indexes can overflow, have their arguments checked first.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_LIBRARY_H_
#define SLIPSTREAM_NODE_REDIS_LUA_LIBRARY_H_

#include <lua5.1/lua.hpp>

namespace slipstream::node::redis {

// May raise an error. A function with too costly arguments calls `on_too_costly`, which raises one.
void OpenLibrary(lua_State* state, lua_CFunction on_too_costly);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_LIBRARY_H_
