// The step by which a call on a whole range gets its consistency level. It cannot ask the voters
// for each key, so it asks for their marks, and waits until this node covers them.
#ifndef SLIPSTREAM_NODE_SERVICE_CAUGHT_UP_H_
#define SLIPSTREAM_NODE_SERVICE_CAUGHT_UP_H_

#include "node/service/consistency.h"

namespace slipstream::node {

// Runs `then`, which must be short, when this node has the writes of the call's token, and above
// ONE all writes that were acknowledged at QUORUM before. `consistency` must live until then.
// Errors as Consistency::AwaitMet.
void WhenCaughtUp(Consistency& consistency, Then then);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SERVICE_CAUGHT_UP_H_
