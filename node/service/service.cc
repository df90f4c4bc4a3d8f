#include "node/service/service.h"

#include <utility>

#include "storage/engine/write_stream.h"

namespace slipstream::node {

absl::StatusOr<storage::WriteResult> Service::Write(absl::Span<const storage::Mutation> mutations,
                                                    storage::Atomicity atomicity) const {
  absl::StatusOr<storage::WriteResult> result = replica->Write(mutations, atomicity, host->Now());
  if (result.ok()) host->OnWritten(mutations, atomicity, *result);
  // One that failed may have held the pushes of others up.
  if (replica->has_outgoing()) host->WakeProtocol();
  return result;
}

absl::StatusOr<storage::WriteResult> Service::Transact(
    absl::Span<const storage::Precondition> preconditions,
    absl::Span<const storage::Mutation> mutations, absl::Time now, storage::Lsn* lsn,
    const storage::HlcRange& within) const {
  absl::StatusOr<storage::WriteResult> result =
      replica->Transact(preconditions, mutations, now, lsn, within);
  if (result.ok()) host->OnWritten(mutations, storage::Atomicity::kAll, *result);
  if (replica->has_outgoing()) host->WakeProtocol();
  return result;
}

absl::StatusOr<storage::WriteResult> Service::CommitStream(
    absl::Span<const storage::Precondition> preconditions, storage::WriteStream& stream,
    storage::Lsn* lsn) const {
  absl::StatusOr<storage::WriteResult> result =
      replica->CommitStream(preconditions, stream, host->Now(), lsn);
  if (result.ok()) host->OnStreamed(stream.bytes);
  if (replica->has_outgoing()) host->WakeProtocol();
  return result;
}

void Service::Await(gossip::Wait wait) const {
  replica->Await(std::move(wait));
  host->WakeProtocol();
}

}  // namespace slipstream::node
