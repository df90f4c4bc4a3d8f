#include "node/redis/lua/library.h"

#include "node/redis/lua/interpreter.h"
#include "node/redis/lua/random_functions.h"
#include "node/redis/lua/stack.h"
#include "node/redis/lua/string_functions.h"
#include "node/redis/lua/table_functions.h"

namespace slipstream::node::redis {
namespace {

struct LibraryName {
  const char* table;
  const char* name;
};

// These reach outside, compile, steer the collector, or run code apart from the limits.
constexpr LibraryName kTakenAway[] = {
    {"_G", "collectgarbage"}, {"_G", "coroutine"}, {"_G", "dofile"},     {"_G", "gcinfo"},
    {"_G", "load"},           {"_G", "loadfile"},  {"_G", "loadstring"}, {"_G", "newproxy"},
    {"_G", "print"},          {"string", "dump"},
};

// These may read each of thousands of long strings as a number.
constexpr LibraryName kVariadic[] = {
    {"math", "max"}, {"math", "min"}, {"string", "char"}, {"string", "format"}};

int CallVariadic(lua_State* state) {
  CheckArgumentBytes(state);
  return CallWrapped(state);
}

// As on Redis, pcall gives the text of an error reply instead of its table.
int CallProtected(lua_State* state) {
  const int count = CallWrapped(state);
  if (!lua_toboolean(state, -count) && PushField(state, "err", LUA_TSTRING)) lua_remove(state, -2);
  return count;
}

// Lua's xpcall would run the handler inside the hook that has raised an error, where no limit is
// checked. This one unwinds first, which a script without `debug` has no need to notice.
int CallWithHandler(lua_State* state) {
  luaL_checkany(state, 2);
  lua_settop(state, 2);
  lua_pushvalue(state, 1);
  const bool is_ok = lua_pcall(state, 0, LUA_MULTRET, 0) == 0;
  if (is_ok) {
    lua_remove(state, 2);
  } else if (lua_pcall(state, 1, 1, 0) != 0) {
    lua_pushliteral(state, "error in error handling");
    lua_replace(state, 2);
  }
  lua_pushboolean(state, is_ok);
  lua_replace(state, 1);
  return lua_gettop(state);
}

// The upvalue of the next two is the set of the names that were assigned, if only with nil.
int ReadAbsentGlobal(lua_State* state) {
  lua_settop(state, 2);
  lua_pushvalue(state, 2);
  lua_rawget(state, lua_upvalueindex(1));
  if (lua_toboolean(state, -1)) return 0;
  return luaL_error(state, "Script attempted to access nonexistent global variable '%s'",
                    luaL_checkstring(state, 2));
}

int AssignAbsentGlobal(lua_State* state) {
  lua_settop(state, 3);
  luaL_checktype(state, 1, LUA_TTABLE);
  lua_pushvalue(state, 2);
  lua_pushboolean(state, true);
  lua_rawset(state, lua_upvalueindex(1));
  lua_rawset(state, 1);
  return 0;
}

}  // namespace

void OpenLibrary(lua_State* state) {
  for (const lua_CFunction open : {luaopen_base, luaopen_math, luaopen_string, luaopen_table}) {
    lua_pushcfunction(state, open);
    lua_call(state, 0, 0);
  }
  for (const auto [table, name] : kTakenAway) {
    lua_getglobal(state, table);
    lua_pushnil(state);
    lua_setfield(state, -2, name);
    lua_pop(state, 1);
  }
  for (const auto [table, name] : kVariadic) WrapFunction(state, table, {name, CallVariadic});
  WrapFunction(state, "_G", {"pcall", CallProtected});
  lua_register(state, "xpcall", CallWithHandler);
  ReplaceRandomFunctions(state);
  ReplaceStringFunctions(state);
  ReplaceTableFunctions(state);
}

void GuardGlobals(lua_State* state) {
  lua_newtable(state);  // The metatable.
  lua_newtable(state);  // The assigned names.
  lua_pushvalue(state, -1);
  lua_pushcclosure(state, ReadAbsentGlobal, 1);
  lua_setfield(state, -3, "__index");
  lua_pushcclosure(state, AssignAbsentGlobal, 1);
  lua_setfield(state, -2, "__newindex");
  lua_setmetatable(state, LUA_GLOBALSINDEX);
}

}  // namespace slipstream::node::redis
