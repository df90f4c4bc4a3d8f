#include "node/redis/lua/library.h"

#include <cmath>
#include <cstddef>

#include "absl/strings/string_view.h"
#include "node/redis/lua/pattern_cost.h"
#include "node/redis/lua/values.h"

namespace slipstream::node::redis {
namespace {

constexpr double kIndexMax = 1 << 24;
constexpr double kMatchStepsMax = 2e9;

template <bool kMayAnchor = true>
bool IsQuickMatch(lua_State* state) {
  return MatchStepsBound(TextAt(state, 2), TextAt(state, 1).size(), kMayAnchor) <= kMatchStepsMax;
}

bool IsQuickFind(lua_State* state) {
  const bool is_plain = lua_toboolean(state, 4);
  return is_plain ? TextAt(state, 1).size() * TextAt(state, 2).size() <= kMatchStepsMax
                  : IsQuickMatch(state);
}

bool IsSmall(lua_State* state, int index) {
  return lua_istable(state, index) ? lua_objlen(state, index) <= kIndexMax
                                   : std::abs(lua_tonumber(state, index)) <= kIndexMax;
}

bool IsQuickRepeat(lua_State* state) { return IsSmall(state, 2); }
bool IsQuickInsert(lua_State* state) {
  return IsSmall(state, 1) && (lua_gettop(state) < 3 || IsSmall(state, 2));
}
bool HasSmallIndexes(lua_State* state) {
  return IsSmall(state, 1) && IsSmall(state, 2) && IsSmall(state, 3);
}

int IsLess(lua_State* state) {
  lua_pushboolean(state, lua_lessthan(state, 1, 2));
  return 1;
}

// With a function for the order, each comparison is a call, at which the time is checked.
bool PrepareSort(lua_State* state) {
  if (lua_isnoneornil(state, 2)) {
    lua_settop(state, 1);
    lua_pushcfunction(state, IsLess);
  }
  return IsSmall(state, 1);
}

// Its upvalues are the function that it guards, and the one that refuses.
template <bool (*kAllows)(lua_State*)>
int Guarded(lua_State* state) {
  const int upvalue = kAllows(state) ? 1 : 2;
  return lua_tocfunction(state, lua_upvalueindex(upvalue))(state);
}

struct LibraryChange {
  const char* table;
  const char* name;
  lua_CFunction guard = nullptr;  // Null: the function is taken away.
};

// The handler of xpcall could run where the count of instructions is switched off.
constexpr LibraryChange kLibraryChanges[] = {
    {"_G", "collectgarbage"},
    {"_G", "coroutine"},
    {"_G", "dofile"},
    {"_G", "gcinfo"},
    {"_G", "load"},
    {"_G", "loadfile"},
    {"_G", "loadstring"},
    {"_G", "newproxy"},
    {"_G", "print"},
    {"_G", "unpack", Guarded<HasSmallIndexes>},
    {"_G", "xpcall"},
    {"string", "dump"},
    {"string", "find", Guarded<IsQuickFind>},
    {"string", "gfind"},
    {"string", "gmatch", Guarded<IsQuickMatch<false>>},
    {"string", "gsub", Guarded<IsQuickMatch>},
    {"string", "match", Guarded<IsQuickMatch>},
    {"string", "rep", Guarded<IsQuickRepeat>},
    {"table", "insert", Guarded<IsQuickInsert>},
    {"table", "remove", Guarded<HasSmallIndexes>},
    {"table", "sort", Guarded<PrepareSort>},
};

}  // namespace

void OpenLibrary(lua_State* state, lua_CFunction on_too_costly) {
  for (const lua_CFunction open : {luaopen_base, luaopen_math, luaopen_string, luaopen_table}) {
    lua_pushcfunction(state, open);
    lua_call(state, 0, 0);
  }
  for (const LibraryChange& change : kLibraryChanges) {
    lua_getglobal(state, change.table);
    if (change.guard == nullptr) {
      lua_pushnil(state);
    } else {
      lua_getfield(state, -1, change.name);
      lua_pushcfunction(state, on_too_costly);
      lua_pushcclosure(state, change.guard, 2);
    }
    lua_setfield(state, -2, change.name);
    lua_pop(state, 1);
  }
}

}  // namespace slipstream::node::redis
