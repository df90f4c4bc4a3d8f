#include "node/rpc/serving.h"

#include <utility>

#include "base/error_reason.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/grpc_status.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {

absl::StatusOr<storage::WriteResult> Serving::CommitStream(
    absl::Span<const storage::Precondition> preconditions, storage::WriteStream& stream,
    storage::Lsn* lsn) const {
  absl::StatusOr<storage::WriteResult> result =
      replica->CommitStream(preconditions, stream, WallNow(), lsn);
  if (result.ok()) commits->NoteAppended(stream.bytes);
  if (replica->has_outgoing()) service->host->WakeProtocol();
  return result;
}

absl::StatusOr<PeerResponse> Serving::Answer(PeerRequest request, const PeerCaller& caller,
                                             size_t request_bytes, storage::Lsn* lsn) const {
  absl::StatusOr<PeerResponse> response =
      replica->Answer(std::move(request), WallNow(), lsn, caller);
  commits->NoteAppended(request_bytes);
  if (replica->has_outgoing()) service->host->WakeProtocol();
  return response;
}

grpc::Status Serving::Conclude(grpc::CallbackServerContext* context, Method method,
                               const absl::Status& status, absl::Duration duration) const {
  // First, as other calls need not have their metadata read.
  if (CallTraces::IsNotable(status.code(), duration)) {
    const absl::string_view trace_id = TraceIdOf(MetadataOf(*context, kTraceparent));
    if (!trace_id.empty()) {
      traces->Add({.trace_id = std::string(trace_id),
                   .method = method,
                   .code = status.code(),
                   .reason = base::ReasonOf(status),
                   .duration = duration});
    }
  }
  return ToGrpcStatus(status, context);
}

}  // namespace slipstream::node
