// The first line by which a script may declare flags: `#!lua flags=no-writes,allow-stale`.
#ifndef SLIPSTREAM_NODE_REDIS_LUA_SHEBANG_H_
#define SLIPSTREAM_NODE_REDIS_LUA_SHEBANG_H_

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace slipstream::node::redis {

struct Shebang {
  absl::string_view body;  // The rest of the source, whose lines keep their numbers.
  bool forbids_writes = false;
};

// Takes a source without such a line too. INVALID_ARGUMENT if Redis would refuse the line.
absl::StatusOr<Shebang> ParseShebang(absl::string_view source);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_LUA_SHEBANG_H_
