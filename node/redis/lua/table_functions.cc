#include "node/redis/lua/table_functions.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "node/redis/lua/interpreter.h"
#include "node/redis/lua/stack.h"

namespace slipstream::node::redis {
namespace {

// The place of the argument. Indexes into it are ints, and are counted in a wider type.
constexpr int kTable = 1;

int64_t LengthOfTable(lua_State* state) {
  luaL_checktype(state, kTable, LUA_TTABLE);
  return lua_objlen(state, kTable);
}

void PushElement(lua_State* state, int64_t index) {
  Interpreter::Of(state).CountStep();
  // Lua subtracts 1 from an int, which must not overflow.
  if (index > 0) return lua_rawgeti(state, kTable, index);
  lua_pushinteger(state, index);
  lua_rawget(state, kTable);
}

void PopIntoElement(lua_State* state, int64_t index) {
  if (index > 0) return lua_rawseti(state, kTable, index);
  lua_pushinteger(state, index);
  lua_insert(state, -2);
  lua_rawset(state, kTable);
}

int Unpack(lua_State* state) {
  const int64_t length = LengthOfTable(state);
  const int64_t first = luaL_optint(state, 2, 1);
  const int64_t count = std::max<int64_t>(luaL_optint(state, 3, length) - first + 1, 0);
  if (count > LUAI_MAXCSTACK || !lua_checkstack(state, count))
    return luaL_error(state, "too many results to unpack");
  for (int64_t index = first; index < first + count; ++index) PushElement(state, index);
  return count;
}

int JoinElements(lua_State* state) {
  const absl::string_view separator = lua_isnoneornil(state, 2) ? "" : TextAt(state, 2);
  const int64_t last = luaL_optint(state, 4, LengthOfTable(state));
  luaL_Buffer result;
  luaL_buffinit(state, &result);
  for (int64_t index = luaL_optint(state, 3, 1); index <= last; ++index) {
    PushElement(state, index);
    if (!lua_isstring(state, -1))
      return luaL_error(state, "invalid value (%s) at index %d in table for 'concat'",
                        luaL_typename(state, -1), static_cast<int>(index));
    luaL_addvalue(&result);
    if (index < last) AppendText(separator, result);
  }
  luaL_pushresult(&result);
  return 1;
}

int InsertElement(lua_State* state) {
  const int64_t length = LengthOfTable(state);
  const int argument_count = lua_gettop(state);
  if (argument_count != 2 && argument_count != 3)
    return luaL_error(state, "wrong number of arguments to 'insert'");
  const int64_t place = argument_count == 2 ? length + 1 : luaL_checkint(state, 2);
  for (int64_t index = length; index >= place; --index) {
    PushElement(state, index);
    PopIntoElement(state, index + 1);
  }
  PopIntoElement(state, place);
  return 0;
}

int RemoveElement(lua_State* state) {
  const int64_t length = LengthOfTable(state);
  const int64_t place = luaL_optint(state, 2, length);
  if (place < 1 || place > length) return 0;
  PushElement(state, place);
  for (int64_t index = place; index <= length; ++index) {
    index < length ? PushElement(state, index + 1) : lua_pushnil(state);
    PopIntoElement(state, index);
  }
  return 1;
}

int FindGreatestIndex(lua_State* state) {
  luaL_checktype(state, kTable, LUA_TTABLE);
  double greatest = 0;
  for (lua_pushnil(state); lua_next(state, kTable) != 0; lua_pop(state, 1)) {
    Interpreter::Of(state).CountStep();
    if (lua_type(state, -2) == LUA_TNUMBER) greatest = std::max(greatest, lua_tonumber(state, -2));
  }
  lua_pushnumber(state, greatest);
  return 1;
}

int IsLess(lua_State* state) {
  lua_pushboolean(state, lua_lessthan(state, 1, 2));
  return 1;
}

// With a function for the order, each comparison is a call, at which the limits are checked.
int SortElements(lua_State* state) {
  // Lua adds two indexes in an int.
  luaL_argcheck(state, LengthOfTable(state) < 1 << 30, kTable, "too long");
  if (lua_isnoneornil(state, 2)) {
    lua_settop(state, kTable);
    lua_pushcfunction(state, IsLess);
  }
  return CallWrapped(state);
}

constexpr luaL_Reg kTableFunctions[] = {
    {"concat", JoinElements},
    {"insert", InsertElement},
    {"maxn", FindGreatestIndex},
    {"remove", RemoveElement},
};

}  // namespace

void ReplaceTableFunctions(lua_State* state) {
  lua_register(state, "unpack", Unpack);
  SetFunctions(state, "table", kTableFunctions);
  WrapFunction(state, "table", {"sort", SortElements});
}

}  // namespace slipstream::node::redis
