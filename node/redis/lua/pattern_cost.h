// How long Lua's matcher may take, which backtracks and cannot be interrupted.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_PATTERN_COST_H_
#define SLIPSTREAM_NODE_REDIS_LUA_PATTERN_COST_H_

#include <cstddef>

#include "absl/strings/string_view.h"

namespace slipstream::node::redis {

// Returns about the most steps that `pattern` takes on any text of that size. It is infinite if the
// matcher would recurse too deeply. Without `may_anchor`, a ^ in front is a literal, as in gmatch.
double MatchStepsBound(absl::string_view pattern, size_t text_bytes, bool may_anchor);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_PATTERN_COST_H_
