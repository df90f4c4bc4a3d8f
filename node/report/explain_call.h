// AdminService.Explain: what each member has of one key.
#ifndef SLIPSTREAM_NODE_REPORT_EXPLAIN_CALL_H_
#define SLIPSTREAM_NODE_REPORT_EXPLAIN_CALL_H_

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "node/rpc/serving.h"
#include "node/rpc/unary_call.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::node {

// Fills `response` and ends `call`. Waits for the disk, and for each peer up to `timeout`.
void Explain(const Serving& serving, absl::string_view key, absl::Duration timeout, UnaryCall* call,
             v1::ExplainResponse* response);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_REPORT_EXPLAIN_CALL_H_
