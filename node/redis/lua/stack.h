// What functions that Lua calls do with its stack. Each of these may raise an error.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_STACK_H_
#define SLIPSTREAM_NODE_REDIS_LUA_STACK_H_

#include <lua5.1/lua.hpp>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace slipstream::node::redis {

// Returns the string or the number at `index`, which lasts while it is on the stack.
absl::string_view TextAt(lua_State* state, int index);
void PushText(lua_State* state, absl::string_view text);
// Counts as a step.
void AppendText(absl::string_view text, luaL_Buffer& buffer);

// Pushes `field` of the value on top and returns true, if that is a table and the field has `type`.
// It asks no metatable.
bool PushField(lua_State* state, const char* field, int type);
// Replaces the value on top by a table whose `field` it is.
void WrapInTable(lua_State* state, const char* field);

// Puts `functions` into a global table. They get at `upvalue`, which must outlive their calls, by
// UpvalueOf.
void SetFunctions(lua_State* state, const char* table, absl::Span<const luaL_Reg> functions,
                  void* upvalue = nullptr);
template <typename Object>
Object& UpvalueOf(lua_State* state) {
  return *static_cast<Object*>(lua_touserdata(state, lua_upvalueindex(1)));
}

// Replaces a function of Lua's library by `wrapper`, which gets at it by CallWrapped.
void WrapFunction(lua_State* state, const char* table, luaL_Reg wrapper);
int CallWrapped(lua_State* state);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_STACK_H_
