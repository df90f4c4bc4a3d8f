// The step by which a call on a whole range gets current. It cannot ask the members for each key,
// so it waits for the node's debt to be paid, and for its level until that covers the voters'
// marks.
#ifndef SLIPSTREAM_NODE_SERVICE_CAUGHT_UP_H_
#define SLIPSTREAM_NODE_SERVICE_CAUGHT_UP_H_

#include "node/service/consistency.h"

namespace slipstream::node {

// Runs `then`, which must be short, when this node has the writes of the call's token, and above
// ONE all writes that were acknowledged at QUORUM before. `consistency` must live until then.
// Errors as Consistency::AwaitMet. It also waits for a hard debt, but only for a part of the call's
// time. If that stays, the range's cursor refuses.
void WhenCaughtUp(Consistency& consistency, Then then);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_CAUGHT_UP_H_
