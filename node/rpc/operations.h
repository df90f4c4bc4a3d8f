// The operations and preconditions of kv.proto as the plain values of node/service. These refer to
// the bytes of the messages. All functions are thread-safe.
#ifndef SLIPSTREAM_NODE_RPC_OPERATIONS_H_
#define SLIPSTREAM_NODE_RPC_OPERATIONS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "google/protobuf/repeated_ptr_field.h"
#include "node/read/read_view.h"
#include "node/record/command.h"
#include "node/service/operation.h"
#include "node/service/ranges/digest_run.h"
#include "node/service/ranges/list_request.h"
#include "slipstream/v1/kv.pb.h"
#include "storage/options.h"
#include "storage/precondition.h"

namespace slipstream::node {

// An unknown kind, or a ttl that is no duration, becomes Operation::error.
Operation OperationOf(const v1::PutRequest& request);
Operation OperationOf(const v1::Operation& message);
// Too many are refused before they take memory: errors as CheckOperationCount.
absl::StatusOr<std::vector<Operation>> OperationsOf(
    const google::protobuf::RepeatedPtrField<v1::Operation>& messages,
    const storage::Limits& limits);

// These own their bytes. INVALID_ARGUMENT (MESSAGE_INVALID) for a ttl that is no duration.
absl::StatusOr<Command> CommandOf(const v1::IncrementRequest& request);
absl::StatusOr<Command> CommandOf(const v1::TouchRequest& request);

// INVALID_ARGUMENT (MESSAGE_INVALID) naming the one that has no condition.
absl::StatusOr<std::vector<storage::Precondition>> PreconditionsOf(
    const google::protobuf::RepeatedPtrField<v1::Precondition>& messages);

RangeRequest RangeRequestOf(const v1::KeyRange& message);
// INVALID_ARGUMENT (MESSAGE_INVALID) for a detail that is none.
absl::StatusOr<ListRequest> ListRequestOf(const v1::ListRequest& message);

// Returns the ranges that are to be hashed; of too many, only kDigestsMax and one. Errors as
// ListRangeOf, also for splits that do not rise within their range.
absl::StatusOr<std::vector<storage::ListRange>> PartsOf(const v1::DigestsRequest& message,
                                                        const storage::Limits& limits);
v1::RangeDigest ToProto(const RangeDigest& digest);

// `shortfall` is not kNone.
v1::Incomplete ToProto(Shortfall shortfall);
template <typename Response>
void TellShortfall(Shortfall shortfall, Response& response) {
  if (shortfall != Shortfall::kNone) *response.mutable_incomplete() = ToProto(shortfall);
}

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_RPC_OPERATIONS_H_
