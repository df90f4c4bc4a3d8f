#include "cli/revert/change_writer.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/client/outcome.h"
#include "cli/transfer/item_json.h"
#include "google/protobuf/util/time_util.h"

namespace slipstream::cli {
namespace {

// The limits of a node: docs/limits.md.
constexpr size_t kBatchKeysMax = 1000;
constexpr size_t kTransactBytesMax = 4 << 20;
constexpr absl::Duration kTtlMax = absl::Hours(24 * 3650);
// A peer gets a batch of this size in one push.
constexpr size_t kBatchBytesMax = 1 << 20;

bool IsConflict(const absl::Status& status) {
  return base::ReasonOf(status) == base::kReasonTransactionConflict;
}

// Returns whether a write that ended with `status` has certainly changed nothing.
bool IsRefusal(const absl::Status& status) {
  return IsConflict(status) || IsRefusalOfConsistency(status) || absl::IsInvalidArgument(status) ||
         absl::IsPermissionDenied(status);
}

// Sends `request`; returns how many of its writes were superseded. A value that is too long for a
// Transact is put just after its condition was
// checked, and a write that comes between the two calls is not noticed.
absl::StatusOr<uint64_t> Send(v1::TransactRequest& request, Client& client) {
  v1::Operation& first = *request.mutable_operations(0);
  if (first.key().size() + first.value().size() <= kTransactBytesMax) {
    SLIP_ASSIGN_OR_RETURN(const v1::TransactResponse response, client.Transact(request));
    return response.superseded().size();
  }
  v1::PutRequest put;
  put.set_key(first.key());
  put.set_value(std::move(*first.mutable_value()));
  if (first.has_ttl()) *put.mutable_ttl() = first.ttl();
  request.clear_operations();
  SLIP_RETURN_IF_ERROR(client.Transact(request).status());
  SLIP_ASSIGN_OR_RETURN(const v1::PutResponse response, client.Put(put));
  return response.superseded().size();
}

}  // namespace

uint64_t RevertOutcome::written_count() const {
  return std::accumulate(written.each.begin(), written.each.end(), uint64_t{0});
}

ChangeWriter::ChangeWriter(ChangeQueue* queue, RevertNode* node, UndoFile* undo)
    : queue_(*queue), node_(*node), undo_(*undo), batch_keys_max_(kBatchKeysMax) {}

absl::StatusOr<bool> ChangeWriter::Step() {
  SLIP_ASSIGN_OR_RETURN(const size_t change_count, Gather());
  if (change_count == 0) return false;
  SLIP_ASSIGN_OR_RETURN(Batch batch, Prepare(change_count));
  const absl::Status written = Write(batch);
  if (written.ok()) {
    outcome_ = std::move(batch.outcome);
    batch_keys_max_ = std::min(2 * batch_keys_max_, kBatchKeysMax);
  } else if (!IsConflict(written)) {
    return written;
  } else if (batch.change_count > 1) {
    // Where clients are busy, only a small batch gets through. Halving also bounds the tries.
    batch_keys_max_ = batch.change_count / 2;
    return true;
  } else {
    outcome_.changed_meanwhile.Add(pending_.front().key);
  }
  pending_.erase(pending_.begin(), pending_.begin() + static_cast<ptrdiff_t>(batch.change_count));
  return true;
}

absl::StatusOr<size_t> ChangeWriter::Gather() {
  size_t count = 0;
  for (size_t bytes = 0; count < batch_keys_max_; ++count) {
    if (count == pending_.size()) {
      SLIP_ASSIGN_OR_RETURN(std::optional<Change> next, queue_.Pop());
      if (!next.has_value()) break;
      pending_.push_back(*std::move(next));
    }
    bytes += pending_[count].key.size() + pending_[count].value.size();
    if (bytes > kBatchBytesMax && count > 0) break;
  }
  return count;
}

absl::StatusOr<ChangeWriter::Batch> ChangeWriter::Prepare(size_t change_count) {
  v1::MultiGetRequest request;
  for (size_t i = 0; i < change_count; ++i) request.add_keys(pending_[i].key);
  // Above level one, this also fetches what clients have written at other nodes.
  SLIP_ASSIGN_OR_RETURN(const v1::MultiGetResponse response, node_.client().MultiGet(request));
  if (response.items().empty() || response.items_size() > request.keys_size()) {
    return absl::InternalError(absl::StrCat(node_.client().endpoint(), " answered ", change_count,
                                            " keys with ", response.items_size()));
  }
  Batch batch{.outcome = outcome_};
  for (const auto& held : response.items()) AddTo(batch, pending_[batch.change_count++], held);
  return batch;
}

void ChangeWriter::AddTo(Batch& batch, const Change& change,
                         const v1::MultiGetResponse::Item& held) const {
  const bool is_as_compared = change.kind == ChangeKind::kPutBack
                                  ? !held.found()
                                  : held.found() && VersionOf(held.version()) == change.compared;
  if (!is_as_compared) return batch.outcome.changed_meanwhile.Add(change.key);

  const absl::Duration ttl =
      absl::FromUnixMillis(static_cast<int64_t>(change.expires_at_ms)) - node_.Now();
  ChangeKind kind = change.kind;
  if (change.expires_at_ms != 0 && ttl <= absl::ZeroDuration()) {
    ++batch.outcome.expired_count;
    if (!held.found()) return;
    kind = ChangeKind::kDelete;
  }
  ++batch.outcome.written[kind];
  AppendUndoLine(change.key, held, batch.undo_lines);

  v1::Precondition& condition = *batch.request.add_preconditions();
  condition.set_key(change.key);
  if (held.found()) {
    *condition.mutable_version() = held.version();
  } else {
    condition.set_present(false);
  }
  v1::Operation& operation = *batch.request.add_operations();
  operation.set_key(change.key);
  if (kind == ChangeKind::kDelete) return operation.set_kind(v1::OPERATION_KIND_DELETE);
  operation.set_kind(v1::OPERATION_KIND_PUT);
  operation.set_value(change.value);
  if (change.expires_at_ms == 0) return;
  *operation.mutable_ttl() = google::protobuf::util::TimeUtil::NanosecondsToDuration(
      absl::ToInt64Nanoseconds(std::min(ttl, kTtlMax)));
}

absl::Status ChangeWriter::Write(Batch& batch) {
  if (batch.request.operations().empty()) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(undo_.Save(batch.undo_lines));
  const absl::StatusOr<uint64_t> superseded_count = Send(batch.request, node_.client());
  if (superseded_count.ok()) batch.outcome.superseded_count += *superseded_count;
  // An undo must not touch keys that the revert has left alone.
  if (IsRefusal(superseded_count.status())) SLIP_RETURN_IF_ERROR(undo_.TakeBack());
  return superseded_count.status();
}

}  // namespace slipstream::cli
