#include "node/service/service.h"

#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "gossip/condition.h"
#include "storage/engine/write_stream.h"
#include "storage/quoted_key.h"

namespace slipstream::node {
namespace {

// For so long after it has stood still, a node may find old requests in its sockets.
constexpr absl::Duration kStallMemory = absl::Minutes(1);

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

absl::StatusOr<storage::WriteResult> Sign(
    const Service& service, const storage::Caller* caller,
    absl::FunctionRef<absl::StatusOr<storage::WriteResult>()> write) {
  // The call has waited for the clock at its start, but a doubt may have come since.
  if (caller != nullptr && service.replica->clock().is_awaited())
    return gossip::RefusalFor({gossip::Condition::Kind::kClockUnproven});
  const storage::OnBehalfOf on_behalf(caller);
  absl::StatusOr<storage::WriteResult> result = write();
  // A write that failed may have held the pushes of others up.
  if (service.replica->has_outgoing()) service.host->WakeProtocol();
  return result;
}

}  // namespace

bool Service::DistrustsHalfClose(absl::Duration waited) const {
  // Without peers there is no other node at which the client could have saved.
  return replica->has_peers() && (waited > Host::kStallMin || host->TimeAwake() < kStallMemory ||
                                  replica->was_cut_off_lately());
}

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

ReadView Service::Read(Behind behind, Reading reading) const {
  // First, as a reading of the clock may show that it has leapt.
  const absl::Time now = host->Now();
  ReadView::Parts parts = replica->store().ReadParts();
  parts.gaps = gaps;
  parts.debt = replica->DebtAt(now);
  parts.is_blank = replica->is_blank();
  parts.lacks_records = replica->store().lacks_records();
  parts.behind = behind;
  parts.reading = reading;
  return {std::move(parts), now};
}

absl::StatusOr<storage::WriteResult> Service::Write(const storage::Caller* caller,
                                                    absl::Span<const storage::Mutation> mutations,
                                                    storage::Atomicity atomicity) const {
  SLIP_RETURN_IF_ERROR(CheckAllWritable(*this, mutations));
  const absl::Time now = host->Now();
  absl::StatusOr<storage::WriteResult> result =
      Sign(*this, caller, [&] { return replica->Write(mutations, atomicity, now); });
  if (result.ok()) host->OnWritten(mutations, atomicity, *result);
  return result;
}

absl::StatusOr<storage::WriteResult> Service::Transact(
    const storage::Caller* caller, absl::Span<const storage::Precondition> preconditions,
    absl::Span<const storage::Mutation> mutations, absl::Time now, storage::Lsn* lsn,
    const storage::HlcRange& within) const {
  *lsn = 0;
  SLIP_RETURN_IF_ERROR(CheckAllWritable(*this, mutations));
  absl::StatusOr<storage::WriteResult> result = Sign(
      *this, caller, [&] { return replica->Transact(preconditions, mutations, now, lsn, within); });
  if (result.ok()) host->OnWritten(mutations, storage::Atomicity::kAll, *result);
  return result;
}

absl::StatusOr<storage::WriteResult> Service::CommitStream(
    const storage::Caller* caller, absl::Span<const storage::Precondition> preconditions,
    storage::WriteStream& stream, storage::Lsn* lsn) const {
  *lsn = 0;
  for (size_t index = 0; index < stream.keys.size(); ++index) {
    SLIP_RETURN_IF_ERROR(CheckWritable(stream.keys[index]));
  }
  const absl::Time now = host->Now();
  absl::StatusOr<storage::WriteResult> result =
      Sign(*this, caller, [&] { return replica->CommitStream(preconditions, stream, now, lsn); });
  if (result.ok()) host->OnStreamed(stream.bytes);
  return result;
}

void Service::Await(gossip::Wait wait) const {
  Host* const own_host = host;  // The last call of an edge may take this object along as it ends.
  replica->Await(std::move(wait));
  own_host->WakeProtocol();
}

}  // namespace slipstream::node
