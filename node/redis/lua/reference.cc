#include "node/redis/lua/reference.h"

#include <lua5.1/lua.hpp>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "node/redis/lua/script.h"
#include "node/redis/lua/stack.h"

namespace slipstream::node::redis {
namespace {

constexpr int kLooksMax = 5000;
constexpr absl::string_view kPrologue = R"lua(
    local notes = ''
    local function note(...)
      local values = {...}
      for index = 1, select('#', ...) do
        notes = notes .. type(values[index]) .. ':' .. tostring(values[index]) .. ' '
      end
      notes = notes .. '\n'
    end
    local function try(...) note(pcall(...)) end
)lua";

void RunInPlainLua(absl::string_view source, Words arguments, Reply reply) {
  lua_State* const state = luaL_newstate();
  luaL_openlibs(state);
  lua_newtable(state);
  for (int index = 0; index < std::ssize(arguments); ++index) {
    PushText(state, arguments[index]);
    lua_rawseti(state, -2, index + 1);
  }
  lua_setglobal(state, "ARGV");
  SLIP_CHECK(luaL_loadbuffer(state, source.data(), source.size(), "@user_script") == 0);
  SLIP_CHECK(lua_pcall(state, 0, 1, 0) == 0);
  reply.Bulk(TextAt(state, -1));
  lua_close(state);
}

}  // namespace

absl::optional<Notes> RunBothWays(absl::string_view body, Words arguments) {
  const std::string source = absl::StrCat(kPrologue, body, " return notes");
  Notes notes;
  Reply reply(&notes.of_script, Protocol::kResp2);
  int look_count = 0;
  const auto run_command = [](Words, Reply& answer) { answer.Null(); };
  const auto is_given_up = [&] { return ++look_count > kLooksMax; };
  if (absl::IsResourceExhausted(
          RunScript({source, {}, arguments, run_command, is_given_up}, reply)))
    return absl::nullopt;
  RunInPlainLua(source, arguments, {&notes.of_lua, Protocol::kResp2});
  return notes;
}

}  // namespace slipstream::node::redis
