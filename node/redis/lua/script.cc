#include "node/redis/lua/script.h"

#include <algorithm>
#include <cstdlib>
#include <lua5.1/lua.hpp>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "base/check.h"
#include "node/redis/lua/library.h"
#include "node/redis/lua/script_cache.h"
#include "node/redis/lua/values.h"

namespace slipstream::node::redis {
namespace {

constexpr int kInstructionsPerLook = 100;

// A state of Lua, with all that has a destructor. Not thread-safe.
struct Interpreter {
  Interpreter() {
    SLIP_CHECK(state != nullptr);
    // Its faults have been exploited, and a state is too short-lived to need it.
    lua_gc(state, LUA_GCSTOP, 0);
  }
  Interpreter(const Interpreter&) = delete;
  ~Interpreter() { lua_close(state); }

  static Interpreter& Of(lua_State* state) {
    void* self = nullptr;
    lua_getallocf(state, &self);
    return *static_cast<Interpreter*>(self);
  }

  static void* Allocate(void* self_pointer, void* block, size_t old_bytes, size_t new_bytes) {
    Interpreter& self = *static_cast<Interpreter*>(self_pointer);
    if (new_bytes > kScriptMemoryBytesMax - (self.memory_bytes - old_bytes)) {
      self.exceeded = "memory";
      return nullptr;
    }
    self.memory_bytes += new_bytes - old_bytes;
    if (new_bytes != 0) return std::realloc(block, new_bytes);
    std::free(block);
    return nullptr;
  }

  // Pushes the function of `source`.
  absl::Status Compile(absl::string_view source) {
    if (source.size() > kScriptSourceBytesMax)
      return absl::InvalidArgumentError(
          absl::StrCat("a script has at most ", kScriptSourceBytesMax, " bytes"));
    if (absl::StartsWith(source, absl::string_view(LUA_SIGNATURE, 1)))
      return absl::InvalidArgumentError("a script must be source, not bytecode");
    if (luaL_loadbuffer(state, source.data(), source.size(), "@user_script") == 0)
      return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat("Error compiling script (new function): ", TextAt(state, -1)));
  }

  const Script* script = nullptr;
  Reply* reply = nullptr;
  size_t memory_bytes = 0;
  int instruction_count = 0;
  absl::string_view exceeded;  // The limit that ends it, whatever pcall catches.
  std::vector<absl::string_view> words;
  std::string text;
  absl::Status compiled;
  lua_State* const state = lua_newstate(Allocate, this);
};

void CheckLimits(lua_State* state, lua_Debug* event) {
  Interpreter& self = Interpreter::Of(state);
  if (self.exceeded.empty()) {
    if (event->event == LUA_HOOKCOUNT) self.instruction_count += kInstructionsPerLook;
    if (self.instruction_count > kScriptInstructionsMax) self.exceeded = "instructions";
    if (self.script->is_given_up()) self.exceeded = "time";
  }
  if (self.exceeded.empty()) return;
  lua_sethook(state, CheckLimits, LUA_MASKCOUNT | LUA_MASKCALL, 1);
  luaL_error(state, "beyond a limit");
}

int RefuseCostly(lua_State* state) {
  Interpreter::Of(state).exceeded = "the cost of a pattern or an index";
  return luaL_error(state, "beyond a limit");
}

int TryCommand(lua_State* state) {
  Interpreter& self = Interpreter::Of(state);
  self.words.clear();
  for (int index = 1; index <= std::max(lua_gettop(state), 1); ++index) {
    if (lua_type(state, index) == LUA_TNUMBER) {
      // Lua itself would keep only 14 digits.
      self.text = absl::StrFormat("%.17g", lua_tonumber(state, index));
      PushText(state, self.text);
      lua_replace(state, index);
    }
    self.words.push_back(TextAt(state, index));
  }
  size_t bytes = 0;
  for (const absl::string_view word : self.words) bytes += word.size();
  if (bytes > kScriptMemoryBytesMax) return RefuseCostly(state);
  self.text.clear();
  Reply reply(&self.text, Protocol::kResp2);
  self.script->run_command(self.words, reply);
  absl::string_view written = self.text;
  PushReply(state, written);
  return 1;
}

int CallCommand(lua_State* state) {
  TryCommand(state);
  return Interpreter::Of(state).text[0] == '-' ? lua_error(state) : 1;
}

int MakeErrorReply(lua_State* state) {
  PushLine(state, "err", absl::StripPrefix(TextAt(state, 1), "-"));
  return 1;
}

int MakeStatusReply(lua_State* state) {
  PushLine(state, "ok", TextAt(state, 1));
  return 1;
}

int MakeSha1Hex(lua_State* state) {
  std::string& text = Interpreter::Of(state).text;
  text = Sha1Hex(TextAt(state, 1));
  PushText(state, text);
  return 1;
}

// A script's writes are replicated, never the script.
int ReplicateCommands(lua_State* state) {
  lua_pushboolean(state, true);
  return 1;
}

constexpr luaL_Reg kRedisFunctions[] = {
    {"call", CallCommand},    {"error_reply", MakeErrorReply},
    {"pcall", TryCommand},    {"replicate_commands", ReplicateCommands},
    {"sha1hex", MakeSha1Hex}, {"status_reply", MakeStatusReply},
    {nullptr, nullptr},
};

void SetGlobalArray(lua_State* state, const char* name, Words words) {
  lua_newtable(state);
  for (int index = 0; index < std::ssize(words); ++index) {
    PushText(state, words[index]);
    lua_rawseti(state, -2, index + 1);
  }
  lua_setglobal(state, name);
}

// Writes what the script has raised, which is on top of the stack.
void WriteRaised(lua_State* state, Reply& reply) {
  const bool is_reply = lua_istable(state, -1);
  if (is_reply) {
    lua_pushliteral(state, "err");
    lua_rawget(state, -2);
  }
  if (!lua_isstring(state, -1)) return reply.Error("ERR the script has failed");
  const absl::string_view text = TextAt(state, -1);
  reply.Error(absl::StrCat(is_reply ? "" : "ERR ", text));
}

int RunProtected(lua_State* state) {
  Interpreter& self = Interpreter::Of(state);
  OpenLibrary(state, RefuseCostly);
  luaL_register(state, "redis", kRedisFunctions);
  SetGlobalArray(state, "KEYS", self.script->keys);
  SetGlobalArray(state, "ARGV", self.script->arguments);
  self.compiled = self.Compile(self.script->source);
  if (!self.compiled.ok()) return 0;
  lua_sethook(state, CheckLimits, LUA_MASKCOUNT | LUA_MASKCALL, kInstructionsPerLook);
  if (lua_pcall(state, 0, 1, 0) != 0) {
    WriteRaised(state, *self.reply);
  } else if (!WriteValue(state, *self.reply)) {
    self.exceeded = "the size of its reply";
  }
  return 0;
}

}  // namespace

absl::Status CheckScript(absl::string_view source) { return Interpreter().Compile(source); }

absl::Status RunScript(const Script& script, Reply& reply) {
  Interpreter self;
  self.script = &script;
  self.reply = &reply;
  if (lua_cpcall(self.state, RunProtected, nullptr) != 0) self.exceeded = "memory";
  if (self.exceeded.empty()) return self.compiled;
  return absl::ResourceExhaustedError(absl::StrCat("the script has exceeded the limit on ",
                                                   self.exceeded, ", and has written nothing"));
}

}  // namespace slipstream::node::redis
