#include "node/redis/lua/redis_functions.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "node/redis/format/floats.h"
#include "node/redis/lua/interpreter.h"
#include "node/redis/lua/script_cache.h"
#include "node/redis/lua/stack.h"
#include "node/redis/lua/values.h"

namespace slipstream::node::redis {
namespace {

constexpr int kLogLevelMax = 3;
constexpr absl::string_view kNeedsText = "ERR wrong number or type of arguments";

int ReturnError(lua_State* state, absl::string_view text) {
  PushText(state, text);
  WrapInTable(state, "err");
  return 1;
}

int RaiseError(lua_State* state, absl::string_view text) {
  ReturnError(state, text);
  return lua_error(state);
}

int TryCommand(lua_State* state) {
  RedisContext& context = UpvalueOf<RedisContext>(state);
  if (lua_gettop(state) == 0)
    return ReturnError(state, "ERR Please specify at least one argument for this redis lib call");
  CheckArgumentBytes(state);
  context.words.clear();
  for (int index = 1; index <= lua_gettop(state); ++index) {
    if (!lua_isstring(state, index))
      return ReturnError(state, "ERR Lua redis lib command arguments must be strings or integers");
    if (lua_type(state, index) == LUA_TNUMBER) {
      // Lua itself would keep only 14 digits.
      context.text = FormatScore(lua_tonumber(state, index));
      PushText(state, context.text);
      lua_replace(state, index);
    }
    context.words.push_back(TextAt(state, index));
  }
  context.text.clear();
  Reply reply(&context.text, context.protocol);
  context.run_command(context.words, reply);
  lua_settop(state, 0);  // The arguments may fill the stack.
  absl::string_view written = context.text;
  PushReply(state, written);
  return 1;
}

int CallCommand(lua_State* state) {
  TryCommand(state);
  return PushField(state, "err", LUA_TSTRING) ? RaiseError(state, TextAt(state, -1)) : 1;
}

// The first of several words is the error's code.
int MakeErrorReply(lua_State* state) {
  if (!lua_isstring(state, 1)) return ReturnError(state, kNeedsText);
  absl::string_view line = absl::StripPrefix(TextAt(state, 1), "-");
  line = line.substr(0, line.find_last_not_of("\r\n") + 1);
  std::string& text = UpvalueOf<RedisContext>(state).text;
  text = absl::StrCat(absl::StrContains(line, ' ') ? "" : "ERR ", line);
  return ReturnError(state, text);
}

int MakeStatusReply(lua_State* state) {
  if (!lua_isstring(state, 1)) return ReturnError(state, kNeedsText);
  PushText(state, TextAt(state, 1));
  WrapInTable(state, "ok");
  return 1;
}

int MakeSha1Hex(lua_State* state) {
  if (lua_gettop(state) == 0) return RaiseError(state, "ERR wrong number of arguments");
  std::string& text = UpvalueOf<RedisContext>(state).text;
  text = Sha1Hex(lua_isstring(state, 1) ? TextAt(state, 1) : "");
  PushText(state, text);
  return 1;
}

int SetProtocol(lua_State* state) {
  if (lua_gettop(state) != 1)
    return RaiseError(state, "ERR redis.setresp() requires one argument.");
  const lua_Integer version = lua_tointeger(state, 1);
  if (version != 2 && version != 3) return RaiseError(state, "ERR RESP version must be 2 or 3.");
  UpvalueOf<RedisContext>(state).protocol = version == 2 ? Protocol::kResp2 : Protocol::kResp3;
  return 0;
}

// The message is dropped: a script may run several times for one call, and the log is not a
// client's to fill.
int CheckLogMessage(lua_State* state) {
  if (lua_gettop(state) < 2)
    return RaiseError(state, "ERR redis.log() requires two arguments or more.");
  if (!lua_isnumber(state, 1))
    return RaiseError(state, "ERR First argument must be a number (log level).");
  const lua_Integer level = lua_tointeger(state, 1);
  return level < 0 || level > kLogLevelMax ? RaiseError(state, "ERR Invalid debug level.") : 0;
}

template <bool kAnswer>
int ReturnBoolean(lua_State* state) {
  lua_pushboolean(state, kAnswer);
  return 1;
}

int ReturnNothing(lua_State*) { return 0; }

constexpr luaL_Reg kRedisFunctions[] = {
    {"call", CallCommand},
    {"error_reply", MakeErrorReply},
    {"log", CheckLogMessage},
    {"pcall", TryCommand},
    {"setresp", SetProtocol},
    {"sha1hex", MakeSha1Hex},
    {"status_reply", MakeStatusReply},
    // All of a script's writes are replicated, and never the script.
    {"replicate_commands", ReturnBoolean<true>},
    {"set_repl", ReturnNothing},
    // There is no debugger.
    {"breakpoint", ReturnBoolean<false>},
    {"debug", ReturnNothing},
};

constexpr std::pair<const char*, int> kRedisNumbers[] = {
    {"LOG_DEBUG", 0},    {"LOG_VERBOSE", 1},
    {"LOG_NOTICE", 2},   {"LOG_WARNING", kLogLevelMax},
    {"REPL_NONE", 0},    {"REPL_AOF", 1},
    {"REPL_REPLICA", 2}, {"REPL_SLAVE", 2},
    {"REPL_ALL", 3},     {"REDIS_VERSION_NUM", 0x07'00'0F},
};

}  // namespace

void OpenRedisFunctions(lua_State* state, RedisContext* context) {
  lua_createtable(state, 0, std::size(kRedisFunctions) + std::size(kRedisNumbers) + 1);
  for (const auto& [name, number] : kRedisNumbers) {
    lua_pushinteger(state, number);
    lua_setfield(state, -2, name);
  }
  lua_pushliteral(state, "7.0.15");
  lua_setfield(state, -2, "REDIS_VERSION");
  lua_setglobal(state, "redis");
  SetFunctions(state, "redis", kRedisFunctions, context);
}

}  // namespace slipstream::node::redis
