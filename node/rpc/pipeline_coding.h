// Reads the groups of a pipeline and writes their answers without an object for each operation.
#ifndef SLIPSTREAM_NODE_RPC_PIPELINE_CODING_H_
#define SLIPSTREAM_NODE_RPC_PIPELINE_CODING_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "node/service/group_run.h"
#include "node/service/operation.h"
#include "slipstream/v1/kv.pb.h"
#include "storage/options.h"

namespace slipstream::node {

// All functions are thread-safe.

// Returns the operations of the PipelineRequest in `bytes`, which may be hostile, and sets the
// other fields of `message`. They view either. INVALID_ARGUMENT if it is no such message, or as
// OperationsOf.
absl::StatusOr<std::vector<Operation>> ReadGroup(absl::string_view bytes,
                                                 const storage::Limits& limits,
                                                 v1::PipelineRequest& message);

// Returns the field `results` of a PipelineResponse, encoded.
std::string EncodeResults(absl::Span<const OperationResult> results);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_PIPELINE_CODING_H_
