#include "node/rpc/serving.h"

#include <utility>

#include "base/error_reason.h"
#include "node/rpc/caller_metadata.h"
#include "node/rpc/grpc_status.h"
#include "node/threads/real_clock.h"

namespace slipstream::node {

absl::StatusOr<storage::WriteResult> Serving::Write(absl::Span<const storage::Mutation> mutations,
                                                    storage::Atomicity atomicity) const {
  absl::StatusOr<storage::WriteResult> result = replica->Write(mutations, atomicity, WallNow());
  // One that failed may have held the pushes of others up.
  NoteWritten(result.ok() ? mutations : mutations.first(0));
  return result;
}

absl::StatusOr<storage::WriteResult> Serving::Transact(
    absl::Span<const storage::Precondition> preconditions,
    absl::Span<const storage::Mutation> mutations, storage::Lsn* lsn) const {
  absl::StatusOr<storage::WriteResult> result =
      replica->Transact(preconditions, mutations, WallNow(), lsn);
  NoteWritten(result.ok() ? mutations : mutations.first(0));
  return result;
}

absl::StatusOr<storage::WriteResult> Serving::CommitStream(
    absl::Span<const storage::Precondition> preconditions, storage::WriteStream& stream,
    storage::Lsn* lsn) const {
  absl::StatusOr<storage::WriteResult> result =
      replica->CommitStream(preconditions, stream, WallNow(), lsn);
  if (result.ok()) commits->NoteAppended(stream.bytes);
  if (replica->has_outgoing()) protocol->Wake();
  return result;
}

void Serving::Await(gossip::Wait wait) const {
  replica->Await(std::move(wait));
  protocol->Wake();
}

void Serving::NoteWritten(absl::Span<const storage::Mutation> mutations) const {
  size_t bytes = 0;
  for (const storage::Mutation& mutation : mutations) {
    bytes += mutation.key.size() + mutation.value.size();
  }
  commits->NoteAppended(bytes);
  if (replica->has_outgoing()) protocol->Wake();
}

absl::StatusOr<PeerResponse> Serving::Answer(PeerRequest request, const PeerCaller& caller,
                                             size_t request_bytes, storage::Lsn* lsn) const {
  absl::StatusOr<PeerResponse> response =
      replica->Answer(std::move(request), WallNow(), lsn, caller);
  commits->NoteAppended(request_bytes);
  if (replica->has_outgoing()) protocol->Wake();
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
