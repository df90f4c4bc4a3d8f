// AdminService.Root: asks all members for their roots, and says whether they agree.
#ifndef SLIPSTREAM_NODE_REPORT_ROOT_CALL_H_
#define SLIPSTREAM_NODE_REPORT_ROOT_CALL_H_

#include "absl/time/time.h"
#include "node/rpc/serving.h"
#include "node/rpc/unary_call.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Fills `response` and ends `call`. Waits for the own tree to settle, and for the disk.
void AnswerRoot(const Serving& serving, const v1::RootRequest& request, UnaryCall* call,
                v1::RootResponse* response);

// Returns how long `call` may wait for peers that it asks, so that its client hears of those that
// did answer.
absl::Duration TimeoutOfPeers(const Serving& serving, UnaryCall& call);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPORT_ROOT_CALL_H_
