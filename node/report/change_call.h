// The call AdminService.ChangeMembers.

#ifndef SLIPSTREAM_NODE_REPORT_CHANGE_CALL_H_
#define SLIPSTREAM_NODE_REPORT_CHANGE_CALL_H_

#include "node/rpc/serving.h"
#include "node/rpc/unary_call.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Ends `call`, at once or later. `serving` and `response` must live until then.
void AnswerChangeMembers(const Serving& serving, const v1::ChangeMembersRequest& request,
                         UnaryCall* call, v1::ChangeMembersResponse* response);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPORT_CHANGE_CALL_H_
