// For tests: the functions that replace Lua's own are held against those.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_REFERENCE_H_
#define SLIPSTREAM_NODE_REDIS_LUA_REFERENCE_H_

#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {

// A body that gives a text, a pattern, a replacement and a number to each function with patterns.
inline constexpr absl::string_view kPatternCalls = R"lua(
    local text, pattern, replacement, number = ARGV[1], ARGV[2], ARGV[3], tonumber(ARGV[4])
    try(string.find, text, pattern, number)
    try(string.find, text, pattern, number, true)
    try(string.match, text, pattern, number)
    try(function() for a, b in text:gmatch(pattern) do note(a, b) end end)
    try(string.gsub, text, pattern, replacement)
    try(string.gsub, text, pattern, {a = 1, b = false, ab = {}, 'first'}, number)
    try(string.gsub, text, pattern, function(...) note(...) return select(2, ...) end))lua";

struct Notes {
  std::string of_script;
  std::string of_lua;
};

// Runs `body` as a script and in plain Lua. It has `note(...)`, and `try(f, ...)`, which notes the
// results or the error of a call. Returns nothing if it runs long, as plain Lua might never end.
absl::optional<Notes> RunBothWays(absl::string_view body, Words arguments);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_REFERENCE_H_
