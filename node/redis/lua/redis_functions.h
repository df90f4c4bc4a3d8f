// The table `redis`, by which a script runs commands.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_REDIS_FUNCTIONS_H_
#define SLIPSTREAM_NODE_REDIS_LUA_REDIS_FUNCTIONS_H_

#include <lua5.1/lua.hpp>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "node/redis/format/resp.h"

namespace slipstream::node::redis {

// What its functions share, with all of theirs that has a destructor.
struct RedisContext {
  absl::FunctionRef<void(Words, Reply&)> run_command;
  Protocol protocol = Protocol::kResp2;  // Of the replies that the script gets.
  std::vector<absl::string_view> words = {};
  std::string text = {};
};

// `context` must outlive the script. May raise an error.
void OpenRedisFunctions(lua_State* state, RedisContext* context);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_REDIS_FUNCTIONS_H_
