// The part of Lua's library that scripts get, and the rule for their globals.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_LIBRARY_H_
#define SLIPSTREAM_NODE_REDIS_LUA_LIBRARY_H_

#include <lua5.1/lua.hpp>

namespace slipstream::node::redis {

// `state` is an Interpreter's. May raise an error.
void OpenLibrary(lua_State* state);

// From now on it is an error to read a global that was never assigned, as on Redis. Assigning one,
// which Redis refuses, does no harm in a state that no other script sees. May raise an error.
void GuardGlobals(lua_State* state);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_LIBRARY_H_
