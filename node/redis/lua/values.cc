#include "node/redis/lua/values.h"

#include <cstddef>
#include <cstdint>
#include <limits>

#include "absl/strings/strip.h"

namespace slipstream::node::redis {
namespace {

constexpr int kValueDepthMax = 32;
// A few tables that hold each other many times would unfold without an end.
constexpr int kValueElementsMax = 1 << 20;

class ValueWriter {
 public:
  ValueWriter(lua_State* state, Reply* reply) : state_(state), reply_(*reply) {}

  bool Write(int depth) {
    if (depth > kValueDepthMax || reply_.is_too_large()) return false;
    const int type = lua_type(state_, -1);
    if (type == LUA_TTABLE)
      return WriteLine("err", &Reply::Error) || WriteLine("ok", &Reply::Simple) ||
             WriteArray(depth);
    if (type == LUA_TSTRING) {
      reply_.Bulk(TextAt(state_, -1));
    } else if (type == LUA_TNUMBER) {
      const double number = lua_tonumber(state_, -1);
      reply_.Integer(-0x1p63 < number && number < 0x1p63 ? static_cast<int64_t>(number)
                                                         : std::numeric_limits<int64_t>::min());
    } else {
      type == LUA_TBOOLEAN&& lua_toboolean(state_, -1) ? reply_.Integer(1) : reply_.Null();
    }
    return true;
  }

 private:
  bool WriteLine(const char* field, void (Reply::*write)(absl::string_view)) {
    lua_pushstring(state_, field);
    lua_rawget(state_, -2);
    const bool is_line = lua_type(state_, -1) == LUA_TSTRING;
    if (is_line) (reply_.*write)(TextAt(state_, -1));
    lua_pop(state_, 1);
    return is_line;
  }

  bool HasElement(int index) {
    lua_rawgeti(state_, -1, index);
    const bool has = !lua_isnil(state_, -1);
    lua_pop(state_, 1);
    return has;
  }

  bool WriteArray(int depth) {
    int count = 0;
    while (HasElement(count + 1)) ++count;
    if ((elements_left_ -= count) < 0) return false;
    reply_.Array(count);
    for (int index = 1; index <= count; ++index) {
      lua_rawgeti(state_, -1, index);
      if (!Write(depth + 1)) return false;
      lua_pop(state_, 1);
    }
    return true;
  }

  lua_State* const state_;
  Reply& reply_;
  int elements_left_ = kValueElementsMax;
};

}  // namespace

absl::string_view TextAt(lua_State* state, int index) {
  size_t size = 0;
  const char* const bytes = luaL_checklstring(state, index, &size);
  return {bytes, size};
}

void PushText(lua_State* state, absl::string_view text) {
  lua_pushlstring(state, text.data(), text.size());
}

void PushLine(lua_State* state, const char* field, absl::string_view text) {
  lua_newtable(state);
  PushText(state, text);
  lua_setfield(state, -2, field);
}

void PushReply(lua_State* state, absl::string_view& bytes) {
  if (absl::ConsumePrefix(&bytes, "$-1\r\n")) return lua_pushboolean(state, false);
  const char type = bytes[0];
  if (type == '$') return PushText(state, ConsumeBulk(bytes).value());
  const absl::string_view line = ConsumeLine(bytes).value().substr(1);
  if (type == '+' || type == '-') return PushLine(state, type == '+' ? "ok" : "err", line);
  const int64_t number = ParseInteger(line).value();
  if (type == ':') return lua_pushnumber(state, static_cast<double>(number));
  lua_newtable(state);
  for (int index = 1; index <= number; ++index) {
    PushReply(state, bytes);
    lua_rawseti(state, -2, index);
  }
}

bool WriteValue(lua_State* state, Reply& reply) {
  luaL_checkstack(state, kValueDepthMax + 2, "for the reply");
  return ValueWriter(state, &reply).Write(0);
}

}  // namespace slipstream::node::redis
