// The part of wire.h that is about calls at level SERIAL. Errors as there.

#ifndef SLIPSTREAM_NODE_WIRE_WIRE_SERIAL_H_
#define SLIPSTREAM_NODE_WIRE_WIRE_SERIAL_H_

#include "absl/status/statusor.h"
#include "node/messages/peer_messages.h"
#include "slipstream/v1/kv.pb.h"
#include "slipstream/v1/peer.pb.h"
#include "storage/precondition.h"

namespace slipstream::node {

// The result refers to the bytes of `message`.
absl::StatusOr<storage::Precondition> FromProto(const v1::Precondition& message);

v1::ForwardRequest ToProto(ForwardRequest request);
v1::ForwardResponse ToProto(ForwardResponse response);
absl::StatusOr<ForwardRequest> FromProto(v1::ForwardRequest message);
absl::StatusOr<ForwardResponse> FromProto(v1::ForwardResponse message);

v1::ConfirmRequest ToProto(const ConfirmRequest& request);
v1::ConfirmResponse ToProto(const ConfirmResponse& response);
absl::StatusOr<ConfirmRequest> FromProto(const v1::ConfirmRequest& message);
absl::StatusOr<ConfirmResponse> FromProto(const v1::ConfirmResponse& message);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_WIRE_WIRE_SERIAL_H_
