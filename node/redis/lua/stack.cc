#include "node/redis/lua/stack.h"

#include <cstddef>

#include "node/redis/lua/interpreter.h"

namespace slipstream::node::redis {

absl::string_view TextAt(lua_State* state, int index) {
  size_t size = 0;
  const char* const bytes = luaL_checklstring(state, index, &size);
  return {bytes, size};
}

void PushText(lua_State* state, absl::string_view text) {
  lua_pushlstring(state, text.data(), text.size());
}

void AppendText(absl::string_view text, luaL_Buffer& buffer) {
  Interpreter::Of(buffer.L).CountStep();
  if (text.size() < LUAL_BUFFERSIZE) return luaL_addlstring(&buffer, text.data(), text.size());
  // In pieces, it would leave several times its size as garbage.
  PushText(buffer.L, text);
  luaL_addvalue(&buffer);
}

bool PushField(lua_State* state, const char* field, int type) {
  if (!lua_istable(state, -1)) return false;
  lua_pushstring(state, field);
  lua_rawget(state, -2);
  if (lua_type(state, -1) == type) return true;
  lua_pop(state, 1);
  return false;
}

void WrapInTable(lua_State* state, const char* field) {
  lua_createtable(state, 0, 1);
  lua_insert(state, -2);
  lua_setfield(state, -2, field);
}

void SetFunctions(lua_State* state, const char* table, absl::Span<const luaL_Reg> functions,
                  void* upvalue) {
  lua_getglobal(state, table);
  for (const luaL_Reg& function : functions) {
    lua_pushlightuserdata(state, upvalue);
    lua_pushcclosure(state, function.func, 1);
    lua_setfield(state, -2, function.name);
  }
  lua_pop(state, 1);
}

void WrapFunction(lua_State* state, const char* table, luaL_Reg wrapper) {
  lua_getglobal(state, table);
  lua_getfield(state, -1, wrapper.name);
  lua_pushcclosure(state, wrapper.func, 1);
  lua_setfield(state, -2, wrapper.name);
  lua_pop(state, 1);
}

int CallWrapped(lua_State* state) { return lua_tocfunction(state, lua_upvalueindex(1))(state); }

}  // namespace slipstream::node::redis
