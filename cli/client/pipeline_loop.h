// One call of Pipeline, with groups under way in both directions.
#ifndef SLIPSTREAM_CLI_CLIENT_PIPELINE_LOOP_H_
#define SLIPSTREAM_CLI_CLIENT_PIPELINE_LOOP_H_

#include <deque>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "cli/client/call_error.h"
#include "slipstream/v1/kv.grpc.pb.h"

namespace slipstream::cli {

// Sends the groups of `unanswered`, then those that `next` makes until it returns false, and hands
// each answer to `take`. It sends and reads at the same time, so that neither side waits for the
// other to read. Returns OK when all are answered. Else it returns an error of `take`, or what has
// ended the call, and leaves the groups without an answer in `unanswered`.
absl::Status RunPipeline(v1::KvService::Stub& kv, const CallOptions& call,
                         std::deque<v1::PipelineRequest>& unanswered,
                         absl::FunctionRef<bool(v1::PipelineRequest&)> next,
                         absl::FunctionRef<absl::Status(const v1::PipelineResponse&)> take);

// Returns the first error in `response` that another node may not have.
absl::Status FindTroubleOfNode(const v1::PipelineResponse& response);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_CLIENT_PIPELINE_LOOP_H_
