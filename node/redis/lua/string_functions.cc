#include "node/redis/lua/string_functions.h"

#include <algorithm>
#include <cstddef>
#include <cstring>

#include "absl/strings/ascii.h"
#include "absl/strings/string_view.h"
#include "node/redis/lua/interpreter.h"
#include "node/redis/lua/pattern.h"
#include "node/redis/lua/stack.h"

namespace slipstream::node::redis {
namespace {

// The places of the arguments.
constexpr int kText = 1;
constexpr int kPattern = 2;
constexpr int kReplacement = 3;

// The pattern lies in Lua's memory, so it counts towards the limit, and no error can leak it.
Pattern& PushPattern(lua_State* state, Pattern::Caret caret) {
  const absl::string_view source = TextAt(state, kPattern);
  return Pattern::Compile(source, caret, lua_newuserdata(state, Pattern::BytesFor(source)));
}

// A pattern on a text, both of which Lua must keep alive. Not thread-safe.
struct Matches {
  bool Find(int from) const {
    const Pattern::Outcome outcome =
        pattern.Search(text, from, [this] { Interpreter::Of(state).CheckLimits(); });
    if (outcome == Pattern::Outcome::kMalformed) luaL_error(state, "%s", pattern.fault());
    return outcome == Pattern::Outcome::kMatch;
  }

  absl::string_view whole() const { return pattern.match().In(text); }
  // Where to look for the next match.
  int next() const { return pattern.match().end + (whole().empty() ? 1 : 0); }

  // In the next two, the whole match stands in if the pattern has no captures.
  void PushCapture(int index) const {
    Interpreter::Of(state).CountStep();
    if (index == 0 && pattern.captures().empty()) return PushText(state, whole());
    if (index >= std::ssize(pattern.captures())) luaL_error(state, "invalid capture index");
    const auto [kind, range] = pattern.captures()[index];
    if (kind == Pattern::Capture::Kind::kUnfinished) luaL_error(state, "unfinished capture");
    if (kind == Pattern::Capture::Kind::kPosition) return lua_pushinteger(state, range.begin + 1);
    PushText(state, range.In(text));
  }

  int PushCaptures() const {
    const int count = std::max<int>(pattern.captures().size(), 1);
    luaL_checkstack(state, count + LUA_MINSTACK, "too many captures");
    for (int index = 0; index < count; ++index) PushCapture(index);
    return count;
  }

  lua_State* state;
  absl::string_view text;
  Pattern& pattern;
};

// Returns the offset at which find and match begin.
int StartOf(lua_State* state, absl::string_view text) {
  const lua_Integer position = luaL_optinteger(state, 3, 1);
  return std::clamp<lua_Integer>(position + (position < 0 ? std::ssize(text) : -1), 0, text.size());
}

int PushNoMatch(lua_State* state) {
  lua_pushnil(state);
  return 1;
}

int PushPositions(lua_State* state, Pattern::Range range) {
  lua_pushinteger(state, range.begin + 1);
  lua_pushinteger(state, range.end);
  return 2;
}

int FindInString(lua_State* state) {
  const absl::string_view text = TextAt(state, kText);
  const absl::string_view wanted = TextAt(state, kPattern);
  const int from = StartOf(state, text);
  const absl::string_view source = wanted.substr(0, wanted.find('\0'));
  if (lua_toboolean(state, 4) || source.find_first_of("$%(*+-.?[^") == source.npos) {
    // Unlike string_view::find, this takes linear time.
    const void* const found =
        memmem(text.data() + from, text.size() - from, wanted.data(), wanted.size());
    if (found == nullptr) return PushNoMatch(state);
    const int begin = static_cast<const char*>(found) - text.data();
    return PushPositions(state, {begin, begin + static_cast<int>(wanted.size())});
  }
  const Matches matches = {state, text, PushPattern(state, Pattern::Caret::kAnchor)};
  if (!matches.Find(from)) return PushNoMatch(state);
  const int count = PushPositions(state, matches.pattern.match());
  return matches.pattern.captures().empty() ? count : count + matches.PushCaptures();
}

int MatchOnce(lua_State* state) {
  const absl::string_view text = TextAt(state, kText);
  const int from = StartOf(state, text);
  const Matches matches = {state, text, PushPattern(state, Pattern::Caret::kAnchor)};
  return matches.Find(from) ? matches.PushCaptures() : PushNoMatch(state);
}

// Its upvalues are the pattern, the text, and the offset at which to go on.
int MatchNext(lua_State* state) {
  Pattern& pattern = UpvalueOf<Pattern>(state);
  const Matches matches = {state, TextAt(state, lua_upvalueindex(2)), pattern};
  if (!matches.Find(lua_tointeger(state, lua_upvalueindex(3)))) return 0;
  lua_pushinteger(state, matches.next());
  lua_replace(state, lua_upvalueindex(3));
  return matches.PushCaptures();
}

int MatchEach(lua_State* state) {
  luaL_checkstring(state, kText);
  PushPattern(state, Pattern::Caret::kLiteral);
  lua_pushvalue(state, kText);
  lua_pushinteger(state, 0);
  lua_pushcclosure(state, MatchNext, 3);
  return 1;
}

// Appends the string that replaces a match, with its captures filled in.
void AppendFilledIn(const Matches& matches, luaL_Buffer& result) {
  absl::string_view rest = TextAt(matches.state, kReplacement);
  for (size_t sign = rest.find('%'); sign != rest.npos; sign = rest.find('%')) {
    AppendText(rest.substr(0, sign), result);
    const char name = sign + 1 < rest.size() ? rest[sign + 1] : '\0';
    rest = absl::ClippedSubstr(rest, sign + 2);
    if (name == '0') {
      AppendText(matches.whole(), result);
    } else if (absl::ascii_isdigit(name)) {
      matches.PushCapture(name - '1');
      luaL_addvalue(&result);
    } else {
      AppendText({&name, 1}, result);
    }
  }
  AppendText(rest, result);
}

// Appends what a table or a function gives for a match.
void AppendLookedUp(const Matches& matches, luaL_Buffer& result) {
  lua_State* const state = matches.state;
  if (lua_istable(state, kReplacement)) {
    matches.PushCapture(0);
    lua_gettable(state, kReplacement);
  } else {
    lua_pushvalue(state, kReplacement);
    lua_call(state, matches.PushCaptures(), 1);
  }
  if (lua_isstring(state, -1)) return luaL_addvalue(&result);
  if (lua_toboolean(state, -1))
    luaL_error(state, "invalid replacement value (a %s)", luaL_typename(state, -1));
  lua_pop(state, 1);
  AppendText(matches.whole(), result);
}

int Substitute(lua_State* state) {
  const absl::string_view text = TextAt(state, kText);
  int count_max = luaL_optint(state, 4, text.size() + 1);
  const Matches matches = {state, text, PushPattern(state, Pattern::Caret::kAnchor)};
  if (matches.pattern.is_anchored()) count_max = std::min(count_max, 1);
  const bool is_looked_up = lua_istable(state, kReplacement) || lua_isfunction(state, kReplacement);
  if (!is_looked_up && !lua_isstring(state, kReplacement))
    luaL_argerror(state, kReplacement, "string/function/table expected");
  luaL_Buffer result;
  luaL_buffinit(state, &result);
  int count = 0;
  int copied = 0;
  for (int from = 0; count < count_max && matches.Find(from); from = matches.next(), ++count) {
    AppendText(text.substr(copied, matches.pattern.match().begin - copied), result);
    is_looked_up ? AppendLookedUp(matches, result) : AppendFilledIn(matches, result);
    copied = matches.pattern.match().end;
  }
  AppendText(text.substr(copied), result);
  luaL_pushresult(&result);
  lua_pushinteger(state, count);
  return 2;
}

int Repeat(lua_State* state) {
  const absl::string_view text = TextAt(state, kText);
  const size_t size = text.size() * std::max(luaL_checkint(state, 2), 0);
  char* const bytes = static_cast<char*>(lua_newuserdata(state, size));
  for (size_t filled = text.copy(bytes, size); filled < size; filled *= 2)
    std::memcpy(bytes + filled, bytes, std::min(filled, size - filled));
  PushText(state, {bytes, size});
  return 1;
}

constexpr luaL_Reg kStringFunctions[] = {
    {"find", FindInString}, {"gfind", MatchEach}, {"gmatch", MatchEach},
    {"gsub", Substitute},   {"match", MatchOnce}, {"rep", Repeat},
};

}  // namespace

void ReplaceStringFunctions(lua_State* state) { SetFunctions(state, "string", kStringFunctions); }

}  // namespace slipstream::node::redis
