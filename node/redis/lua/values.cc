#include "node/redis/lua/values.h"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "node/redis/format/floats.h"
#include "node/redis/lua/interpreter.h"
#include "node/redis/lua/stack.h"

namespace slipstream::node::redis {
namespace {

constexpr int kValueDepthMax = 32;
// A few tables that hold each other many times would unfold without an end.
constexpr int kValueElementsMax = 1 << 20;
// A verbatim string begins with its format and a colon.
constexpr int kFormatBytes = 3;

// Each method writes the value on top of the stack. Not thread-safe.
class ValueWriter {
 public:
  ValueWriter(lua_State* state, Protocol script_protocol, Reply* reply)
      : state_(state), script_protocol_(script_protocol), reply_(*reply) {}

  // Pops the value, and all that the other methods have left above it.
  void Write(int depth) {
    Interpreter& interpreter = Interpreter::Of(state_);
    if (depth > kValueDepthMax || elements_left_-- < 0 || reply_.is_too_large())
      interpreter.Exceed("the size of its reply");
    interpreter.CountStep();
    luaL_checkstack(state_, LUA_MINSTACK, "for the reply");
    const int place = lua_gettop(state_);
    switch (lua_type(state_, place)) {
      case LUA_TTABLE:
        WriteTable(depth);
        break;
      case LUA_TSTRING:
        reply_.Bulk(TextAt(state_, place));
        break;
      case LUA_TNUMBER:
        WriteInteger();
        break;
      case LUA_TBOOLEAN:
        WriteBoolean();
        break;
      default:
        reply_.Null();
    }
    lua_settop(state_, place - 1);
  }

 private:
  void WriteInteger() {
    const double number = lua_tonumber(state_, -1);
    reply_.Integer(-0x1p63 < number && number < 0x1p63 ? static_cast<int64_t>(number)
                                                       : std::numeric_limits<int64_t>::min());
  }

  void WriteBoolean() {
    const bool is_true = lua_toboolean(state_, -1);
    if (script_protocol_ == Protocol::kResp2) return is_true ? reply_.Integer(1) : reply_.Null();
    reply_.is_resp3() ? reply_.Append(is_true ? "#t\r\n" : "#f\r\n") : reply_.Integer(is_true);
  }

  void WriteTable(int depth) {
    if (PushField(state_, "err", LUA_TSTRING)) return reply_.Error(TextAt(state_, -1));
    if (PushField(state_, "ok", LUA_TSTRING)) return reply_.Simple(TextAt(state_, -1));
    if (PushField(state_, "double", LUA_TNUMBER)) return reply_.Score(lua_tonumber(state_, -1));
    if (PushField(state_, "big_number", LUA_TSTRING)) return WriteBigNumber();
    if (PushField(state_, "map", LUA_TTABLE)) return WriteMap(depth);
    if (PushField(state_, "set", LUA_TTABLE)) return WriteSet(depth);
    if (PushField(state_, "verbatim_string", LUA_TTABLE)) {
      if (WriteVerbatim()) return;
      lua_pop(state_, 1);
    }
    WriteArray(depth);
  }

  void WriteBigNumber() {
    std::string line(TextAt(state_, -1));
    for (char& each : line) each = each == '\r' || each == '\n' ? ' ' : each;
    reply_.is_resp3() ? reply_.Append(absl::StrCat("(", line, "\r\n")) : reply_.Bulk(line);
  }

  // Returns false, with the stack as it was, if a field is missing.
  bool WriteVerbatim() {
    if (!PushField(state_, "format", LUA_TSTRING)) return false;
    const absl::string_view format = TextAt(state_, -1).substr(0, kFormatBytes);
    lua_pop(state_, 1);  // The table keeps it alive.
    if (!PushField(state_, "string", LUA_TSTRING)) return false;
    const absl::string_view text = TextAt(state_, -1);
    const size_t size = kFormatBytes + 1 + text.size();
    reply_.is_resp3()
        ? reply_.Append(absl::StrFormat("=%d\r\n%-*s:%s\r\n", size, kFormatBytes, format, text))
        : reply_.Bulk(text);
    return true;
  }

  int CountPairs() {
    int count = 0;
    for (lua_pushnil(state_); lua_next(state_, -2) != 0; lua_pop(state_, 1), ++count)
      Interpreter::Of(state_).CountStep();
    return count;
  }

  void WriteMap(int depth) {
    reply_.Map(CountPairs());
    for (lua_pushnil(state_); lua_next(state_, -2) != 0;) {
      lua_pushvalue(state_, -2);
      Write(depth + 1);
      Write(depth + 1);
    }
  }

  void WriteSet(int depth) {
    reply_.Set(CountPairs());
    for (lua_pushnil(state_); lua_next(state_, -2) != 0; lua_pop(state_, 1)) {
      lua_pushvalue(state_, -2);
      Write(depth + 1);
    }
  }

  bool HasElement(int index) {
    Interpreter::Of(state_).CountStep();
    lua_rawgeti(state_, -1, index);
    const bool has = !lua_isnil(state_, -1);
    lua_pop(state_, 1);
    return has;
  }

  void WriteArray(int depth) {
    int count = 0;
    while (HasElement(count + 1)) ++count;
    reply_.Array(count);
    for (int index = 1; index <= count; ++index) {
      lua_rawgeti(state_, -1, index);
      Write(depth + 1);
    }
  }

  lua_State* const state_;
  const Protocol script_protocol_;
  Reply& reply_;
  int elements_left_ = kValueElementsMax;
};

void PushBulk(lua_State* state, char type, absl::string_view text) {
  if (type == '$') return PushText(state, text);
  PushText(state, text.substr(0, kFormatBytes));
  WrapInTable(state, "format");
  PushText(state, text.substr(kFormatBytes + 1));
  lua_setfield(state, -2, "string");
  WrapInTable(state, "verbatim_string");
}

void PushAggregate(lua_State* state, char type, int count, absl::string_view& bytes) {
  luaL_checkstack(state, LUA_MINSTACK, "for a reply");
  const bool is_map = type == '%';
  const bool is_set = type == '~';
  lua_newtable(state);
  for (int index = 1; index <= count; ++index) {
    is_map || is_set ? PushReply(state, bytes) : lua_pushinteger(state, index);
    is_set ? lua_pushboolean(state, true) : PushReply(state, bytes);
    lua_rawset(state, -3);
  }
  if (is_map || is_set) WrapInTable(state, is_map ? "map" : "set");
}

}  // namespace

void PushReply(lua_State* state, absl::string_view& bytes) {
  Interpreter::Of(state).CountStep();
  const char type = bytes[0];
  const absl::string_view line = ConsumeLine(bytes).value().substr(1);
  if (type == '_') return lua_pushnil(state);
  if (type == '+' || type == '-') {
    PushText(state, line);
    return WrapInTable(state, type == '+' ? "ok" : "err");
  }
  if (type == ',') {
    lua_pushnumber(state, ParseScore(line).value());
    return WrapInTable(state, "double");
  }
  const int64_t number = ParseInteger(line).value();
  if (type == ':') return lua_pushnumber(state, static_cast<double>(number));
  if (number < 0) return lua_pushboolean(state, false);
  if (type != '$' && type != '=') return PushAggregate(state, type, number, bytes);
  PushBulk(state, type, bytes.substr(0, number));
  bytes.remove_prefix(number + 2);
}

void WriteValue(lua_State* state, Protocol script_protocol, Reply& reply) {
  // A weak table must not lose pairs that were counted.
  Interpreter::Of(state).StopCollecting();
  ValueWriter(state, script_protocol, &reply).Write(0);
}

}  // namespace slipstream::node::redis
