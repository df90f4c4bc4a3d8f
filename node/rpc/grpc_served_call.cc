#include "node/rpc/grpc_served_call.h"

#include <utility>

#include "base/status_macros.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/grpc_status.h"

namespace slipstream::node {

absl::Status GrpcServedCall::Authorize() {
  if (callers_.security() == nullptr) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(Identity caller, callers_.Identify(context_));
  return ServedCall::Authorize(std::move(caller));
}

absl::Status GrpcServedCall::Admit(CallGate& gate, size_t request_bytes) {
  SLIP_RETURN_IF_ERROR(Authorize());
  return Enter(gate, request_bytes);
}

absl::Status GrpcServedCall::Recheck(Access access) const {
  if (callers_.security() == nullptr) return absl::OkStatus();
  SLIP_ASSIGN_OR_RETURN(const Identity caller, callers_.Identify(context_));
  return CheckAccess(caller, access);
}

grpc::Status GrpcServedCall::Conclude(const absl::Status& status, Timing timing) const {
  const auto traceparent = [this] { return MetadataOf(context_, kTraceparent); };
  return ToGrpcStatus(ServedCall::Conclude(status, timing, traceparent), &context_);
}

}  // namespace slipstream::node
