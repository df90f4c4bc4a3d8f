// The step by which a node that is filling or stale makes its copy of a call's keys current, before
// the call reads them. What clients get from it: docs/consistency.md.
#ifndef SLIPSTREAM_NODE_SERVICE_CURRENT_KEYS_H_
#define SLIPSTREAM_NODE_SERVICE_CURRENT_KEYS_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "node/service/consistency.h"
#include "node/service/host.h"

namespace slipstream::node {

// Returns a step for a reader, which makes a ReadThrough of the first kFetchKeyIdsMax `keys` and
// then runs `then` on a reader. That is told OK also if no ready member has answered in time, as
// the node's own copy is then the best that it has. Unless Replica::reads_through, the result is
// `then` itself. `consistency` must live until `then` runs; `keys` need not.
Then AfterReadThrough(const Consistency& consistency, absl::Span<const absl::string_view> keys,
                      Then then);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_CURRENT_KEYS_H_
