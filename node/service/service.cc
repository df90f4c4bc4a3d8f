#include "node/service/service.h"

#include <memory>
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

// A node that reaches no member knows of nothing that it lacks.
Shortfall LagOf(Replica& replica) {
  const std::shared_ptr<const ClusterView> view = replica.view();
  if (!view->read_sources.peers.empty() || replica.store().floors().is_stale())
    return Shortfall::kCatchingUp;
  for (const MemberState& member : view->members) {
    if (member.held_back_record_count > 0) return Shortfall::kHeldBack;
  }
  return Shortfall::kNone;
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

ReadView Service::Read() const {
  // First, as a reading of the clock may show that it has leapt.
  const absl::Time now = host->Now();
  ReadView::Parts parts = replica->store().ReadParts();
  parts.gaps = gaps;
  parts.reads_through = replica->reads_through();
  parts.find_lag = [replica = replica] { return LagOf(*replica); };
  return {std::move(parts), now};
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
