// The step by which a node with a debt makes its copy of a call's keys current, before the call
// reads them. What clients get from it: docs/consistency.md.
#ifndef SLIPSTREAM_NODE_SERVICE_CURRENT_KEYS_H_
#define SLIPSTREAM_NODE_SERVICE_CURRENT_KEYS_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "node/read/read_view.h"
#include "node/service/consistency.h"
#include "node/service/host.h"

namespace slipstream::node {

// Runs `done` on a reader when a call that reads this node's copy of `keys` may begin. The call is
// to read them, and no others, by Service::Read of the result. Errors as Consistency::AwaitMet and
// ReadThrough; UNAVAILABLE (NODE_STALE) if the debt is hard, and its members do not answer in time.
//
// A call that only reads need not wait for this node to have the writes of its token, as a member
// that has them is as good.
//
// `consistency` must live until `done` runs; `keys` need not.
void WhenKeysAreCurrent(const Consistency& consistency, absl::Span<const absl::string_view> keys,
                        Consistency::Use use, Done<Behind> done);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_CURRENT_KEYS_H_
