// Work on more keys than one update can have: on very many, or on serial ones beside others.
#ifndef SLIPSTREAM_NODE_REDIS_IN_PARTS_H_
#define SLIPSTREAM_NODE_REDIS_IN_PARTS_H_

#include <cstddef>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "node/redis/request.h"

namespace slipstream::node::redis {

// Returns how many of `keys`, from the front, go into one update.
size_t PartSizeOf(absl::Span<const std::string> keys, const KeyRules& rules);

struct PartWork {
  // Is given the indexes of the part's first key, and of the one behind its last.
  std::function<void(Update&, size_t begin, size_t end)> attempt;
  std::function<absl::Status()> on_committed = absl::OkStatus;
};

// Runs an update for each part of the keys, of which there is at least one. Otherwise as Turn::Run.
void RunInParts(Turn& turn, Plan plan, PartWork work, Then then);

// Runs a command of the route kEachKey in that way.
void RunEachKey(Request& request, Plan plan, Then then);

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_IN_PARTS_H_
