#include "node/redis/lua/script.h"

#include <lua5.1/lua.hpp>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "node/redis/lua/interpreter.h"
#include "node/redis/lua/library.h"
#include "node/redis/lua/redis_functions.h"
#include "node/redis/lua/script_cache.h"
#include "node/redis/lua/shebang.h"
#include "node/redis/lua/stack.h"
#include "node/redis/lua/values.h"

namespace slipstream::node::redis {
namespace {

constexpr char kChunkName[] = "@user_script";
// How many calls above an error its line is looked for.
constexpr int kErrorLevelMax = 8;

struct ScriptRun {
  const Script& script;
  Reply& reply;
  RedisContext context = {script.run_command};
  absl::Status compiled = {};
  int error_line = 0;
};

// Pushes the function of `source`. Raises no error.
absl::Status CompileScript(lua_State* state, absl::string_view source) {
  if (source.size() > kScriptSourceBytesMax)
    return absl::InvalidArgumentError(
        absl::StrCat("a script has at most ", kScriptSourceBytesMax, " bytes"));
  SLIP_ASSIGN_OR_RETURN(const Shebang shebang, ParseShebang(source));
  if (absl::StartsWith(shebang.body, absl::string_view(LUA_SIGNATURE, 1)))
    return absl::InvalidArgumentError("a script must be source, not bytecode");
  if (luaL_loadbuffer(state, shebang.body.data(), shebang.body.size(), kChunkName) == 0)
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("Error compiling script (new function): ", TextAt(state, -1)));
}

void SetGlobalArray(lua_State* state, const char* name, Words words) {
  lua_createtable(state, words.size(), 0);
  for (int index = 0; index < std::ssize(words); ++index) {
    Interpreter::Of(state).CountStep();
    PushText(state, words[index]);
    lua_rawseti(state, -2, index + 1);
  }
  lua_setglobal(state, name);
}

// Handles an error that the script does not catch, and passes it on.
int NoteErrorLine(lua_State* state) {
  lua_Debug call;
  for (int level = 1; level <= kErrorLevelMax && lua_getstack(state, level, &call); ++level) {
    lua_getinfo(state, "l", &call);
    if (call.currentline <= 0) continue;
    UpvalueOf<ScriptRun>(state).error_line = call.currentline;
    break;
  }
  return 1;
}

// Writes what the script has raised, which is on top of the stack.
void WriteRaised(lua_State* state, const ScriptRun& run) {
  const bool is_reply = PushField(state, "err", LUA_TSTRING);
  const absl::string_view text =
      lua_isstring(state, -1) ? TextAt(state, -1) : "the script has failed";
  run.reply.Error(absl::StrCat(is_reply ? "" : "ERR ", text,
                               " script: ", Sha1Hex(run.script.source), ", on ", kChunkName, ":",
                               run.error_line, "."));
}

int RunProtected(lua_State* state) {
  ScriptRun& run = *static_cast<ScriptRun*>(lua_touserdata(state, 1));
  lua_pushcclosure(state, NoteErrorLine, 1);
  run.compiled = CompileScript(state, run.script.source);
  if (!run.compiled.ok()) return 0;
  OpenLibrary(state);
  OpenRedisFunctions(state, &run.context);
  Interpreter::Of(state).Start(run.script.is_given_up);
  SetGlobalArray(state, "KEYS", run.script.keys);
  SetGlobalArray(state, "ARGV", run.script.arguments);
  GuardGlobals(state);
  if (lua_pcall(state, 0, 1, 1) == 0) {
    WriteValue(state, run.context.protocol, run.reply);
  } else {
    WriteRaised(state, run);
  }
  return 0;
}

}  // namespace

absl::Status CheckScript(absl::string_view source) {
  return CompileScript(Interpreter().state(), source);
}

bool ForbidsWrites(absl::string_view source) {
  const absl::StatusOr<Shebang> shebang = ParseShebang(source.substr(0, kScriptSourceBytesMax));
  return shebang.ok() && shebang->forbids_writes;
}

absl::Status RunScript(const Script& script, Reply& reply) {
  ScriptRun run = {script, reply};
  Interpreter interpreter;
  const bool has_ended = lua_cpcall(interpreter.state(), RunProtected, &run) == 0;
  const absl::string_view limit = interpreter.exceeded();
  if (has_ended && limit.empty()) return run.compiled;
  return absl::ResourceExhaustedError(absl::StrCat("the script has exceeded the limit on ",
                                                   limit.empty() ? "memory" : limit,
                                                   ", and has written nothing"));
}

}  // namespace slipstream::node::redis
