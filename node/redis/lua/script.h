// Runs a script of Redis in a fresh state of Lua 5.1. The limits bound accidents; this is no
// sandbox.
//
// Lua raises errors by longjmp. So in this folder, no function that calls Lua under lua_cpcall has
// an object with a destructor alive at that moment.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_SCRIPT_H_
#define SLIPSTREAM_NODE_REDIS_LUA_SCRIPT_H_

#include <cstddef>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {

inline constexpr size_t kScriptSourceBytesMax = 64 << 10;
inline constexpr size_t kScriptMemoryBytesMax = 64 << 20;
inline constexpr int kScriptInstructionsMax = 100'000'000;
inline constexpr absl::Duration kScriptTimeMax = absl::Seconds(2);

struct Script {
  absl::string_view source;
  Words keys;
  Words arguments;
  absl::FunctionRef<void(Words, Reply&)> run_command;
  absl::FunctionRef<bool()> is_given_up;  // Is asked often. True after kScriptTimeMax.
};

// These functions are thread-safe.

// INVALID_ARGUMENT if `source` is too long, or does not compile.
absl::Status CheckScript(absl::string_view source);

// Returns whether its first line has the flag no-writes, which `run_command` has to enforce.
bool ForbidsWrites(absl::string_view source);

// Writes the script's result or its error. RESOURCE_EXHAUSTED if it has exceeded a limit; then its
// writes and `reply` are to be dropped.
absl::Status RunScript(const Script& script, Reply& reply);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_SCRIPT_H_
