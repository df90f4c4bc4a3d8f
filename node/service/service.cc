#include "node/service/service.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/engine/write_stream.h"
#include "storage/quoted_key.h"

namespace slipstream::node {
namespace {

absl::Status KeyMirroredError(const storage::ListRange& mirrored) {
  return base::WithReason(
      absl::FailedPreconditionError(
          absl::StrCat("this node is an edge, and only its mirror writes ",
                       storage::QuotedKey(mirrored.first), "; write downloaded keys at the hub")),
      kReasonKeyMirrored);
}

absl::Status CheckAllWritable(const Service& service,
                              absl::Span<const storage::Mutation> mutations) {
  if (service.mirrored.empty()) return absl::OkStatus();
  for (const storage::Mutation& each : mutations)
    SLIP_RETURN_IF_ERROR(service.CheckWritable(each.key));
  return absl::OkStatus();
}

}  // namespace

absl::Status Service::CheckWritable(absl::string_view key) const {
  for (const storage::ListRange& each : mirrored) {
    if (each.Contains(key)) return KeyMirroredError(each);
  }
  return absl::OkStatus();
}

absl::Status Service::CheckWritable(const storage::ListRange& range) const {
  for (const storage::ListRange& each : mirrored) {
    if (!storage::Intersect(each, range).is_empty()) return KeyMirroredError(each);
  }
  return absl::OkStatus();
}

absl::Status Service::CheckKnown(absl::string_view key) const {
  const absl::Status gap = CheckGaps(key);
  if (gap.ok()) return gap;
  SLIP_ASSIGN_OR_RETURN(const storage::ReadResult read, replica->Get(key, host->Now()));
  return read.found ? absl::OkStatus() : gap;
}

absl::StatusOr<storage::WriteResult> Service::Write(absl::Span<const storage::Mutation> mutations,
                                                    storage::Atomicity atomicity) const {
  SLIP_RETURN_IF_ERROR(CheckAllWritable(*this, mutations));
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
  *lsn = 0;
  SLIP_RETURN_IF_ERROR(CheckAllWritable(*this, mutations));
  absl::StatusOr<storage::WriteResult> result =
      replica->Transact(preconditions, mutations, now, lsn, within);
  if (result.ok()) host->OnWritten(mutations, storage::Atomicity::kAll, *result);
  if (replica->has_outgoing()) host->WakeProtocol();
  return result;
}

absl::StatusOr<storage::WriteResult> Service::CommitStream(
    absl::Span<const storage::Precondition> preconditions, storage::WriteStream& stream,
    storage::Lsn* lsn) const {
  *lsn = 0;
  for (size_t index = 0; index < stream.keys.size(); ++index) {
    SLIP_RETURN_IF_ERROR(CheckWritable(stream.keys[index]));
  }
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
