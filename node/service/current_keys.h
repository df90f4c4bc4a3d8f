// The step by which a node that is filling or stale makes its copy of a call's keys current, before
// the call reads them. What clients get from it: docs/consistency.md.
#ifndef SLIPSTREAM_NODE_SERVICE_CURRENT_KEYS_H_
#define SLIPSTREAM_NODE_SERVICE_CURRENT_KEYS_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "node/service/consistency.h"
#include "node/service/host.h"

namespace slipstream::node {

// Runs `then` on a reader when a call that reads this node's copy of `keys` may begin, or with why
// not: errors as Consistency::AwaitMet and ReadThrough.
//
// If Replica::reads_through, the first kFetchKeyIdsMax keys are repaired before. Where no member
// answers in time, the node's own copy is the best that it has. A call that only reads need not
// wait for this node to have the writes of its token, as a member that has them is as good.
//
// `consistency` must live until `then` runs; `keys` need not.
void WhenKeysAreCurrent(const Consistency& consistency, absl::Span<const absl::string_view> keys,
                        Consistency::Use use, Then then);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_CURRENT_KEYS_H_
