// What the runs with edges read of a node, and do to its disk, from outside.

#ifndef SLIPSTREAM_TESTS_SIM_EDGES_CONTENT_H_
#define SLIPSTREAM_TESTS_SIM_EDGES_CONTENT_H_

#include <map>
#include <string>

#include "absl/types/optional.h"
#include "node/mirror/mirror_state.h"
#include "node/mirror/side.h"
#include "tests/sim/node_host.h"
#include "tests/sim/world.h"

namespace slipstream::sim {

using Content = std::map<std::string, node::KeyContent>;

// What lives shorter is left out, as the clocks differ. A list that fails gives its error as a key.
Content LongLivedContent(NodeHost& node, const storage::ListRange& range, const World& world);

// Returns a key in which they differ. A hub that keeps the history has more keys, and no expiry.
absl::optional<std::string> FindDifference(const Content& at_edge, const Content& at_hub,
                                           const node::MirrorReport& report);

// Damages the last record of `key` with `value` in each segment.
void FlipRecord(NodeHost& node, const std::string& key, const std::string& value);

}  // namespace slipstream::sim

#endif  // SLIPSTREAM_TESTS_SIM_EDGES_CONTENT_H_
