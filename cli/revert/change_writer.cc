#include "cli/revert/change_writer.h"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "absl/time/time.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "cli/client/outcome.h"
#include "cli/sessions/batch_calls.h"
#include "cli/transfer/item_json.h"

namespace slipstream::cli {
namespace {

bool IsConflict(const absl::Status& status) {
  return base::ReasonOf(status) == base::kReasonTransactionConflict;
}

// Returns whether a write that ended with `status` has certainly changed nothing.
bool IsRefusal(const absl::Status& status) {
  return IsConflict(status) || IsRefusalOfConsistency(status) || absl::IsInvalidArgument(status) ||
         absl::IsPermissionDenied(status);
}

bool IsAsCompared(const Change& change, const v1::MultiGetResponse::Item& held) {
  if (change.kind == ChangeKind::kPutBack) return !held.found();
  return held.found() && VersionOf(held.version()) == change.compared;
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
  } else if (batch.change_count > EndOfJoined(0)) {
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
  size_t fitting_count = 0;
  for (size_t count = 0, bytes = 0;; ++count) {
    if (count == pending_.size()) {
      SLIP_ASSIGN_OR_RETURN(std::optional<Change> next, queue_.Pop());
      if (!next.has_value()) return count;
      pending_.push_back(*std::move(next));
    }
    if (!pending_[count].joins_previous) fitting_count = count;
    bytes += pending_[count].key.size() + pending_[count].value.size();
    if (fitting_count > 0 && (bytes > kBatchBytesMax || count >= batch_keys_max_))
      return fitting_count;
  }
}

size_t ChangeWriter::EndOfJoined(size_t index) const {
  size_t end = index + 1;
  while (end < pending_.size() && pending_[end].joins_previous) ++end;
  return end;
}

absl::StatusOr<ChangeWriter::Batch> ChangeWriter::Prepare(size_t change_count) {
  std::vector<std::string> keys;
  for (size_t i = 0; i < change_count; ++i) keys.push_back(pending_[i].key);
  std::vector<v1::MultiGetResponse::Item> held;
  while (held.size() < keys.size()) {
    // Above level one, this also fetches what clients have written at other nodes.
    SLIP_ASSIGN_OR_RETURN(v1::MultiGetResponse response,
                          ReadSomeKeys(absl::MakeSpan(keys).subspan(held.size()), node_.client()));
    for (auto& item : *response.mutable_items()) held.push_back(std::move(item));
    keys.resize(EndOfJoined(held.size() - 1));
  }
  Batch batch{.change_count = held.size(), .outcome = outcome_};
  for (size_t begin = 0, end = 0; begin < held.size(); begin = end) {
    end = EndOfJoined(begin);
    if (std::equal(pending_.begin() + begin, pending_.begin() + end, held.begin() + begin,
                   IsAsCompared)) {
      for (size_t i = begin; i < end; ++i) AddTo(batch, pending_[i], held[i]);
    } else {
      batch.outcome.changed_meanwhile.Add(keys[begin]);
    }
  }
  return batch;
}

void ChangeWriter::AddTo(Batch& batch, const Change& change,
                         const v1::MultiGetResponse::Item& held) const {
  const absl::Duration ttl =
      absl::FromUnixMillis(static_cast<int64_t>(change.expires_at_ms)) - node_.client().Now();
  ChangeKind kind = change.kind;
  if (change.expires_at_ms != 0 && ttl <= absl::ZeroDuration()) {
    ++batch.outcome.expired_count;
    if (!held.found()) return;
    kind = ChangeKind::kDelete;
  }
  AppendUndoLine(change.key, held, batch.undo_lines);

  v1::Precondition& condition = *batch.request.add_preconditions();
  condition.set_key(change.key);
  if (held.found()) {
    *condition.mutable_version() = held.version();
  } else {
    condition.set_present(false);
  }
  if (change.is_kept) return;
  ++batch.outcome.written[kind];
  v1::Operation& operation = *batch.request.add_operations();
  operation.set_key(change.key);
  if (kind == ChangeKind::kDelete) return operation.set_kind(v1::OPERATION_KIND_DELETE);
  operation.set_kind(v1::OPERATION_KIND_PUT);
  operation.set_value(change.value);
  operation.set_expires_at_ms(change.expires_at_ms);
}

absl::Status ChangeWriter::Write(Batch& batch) {
  if (batch.request.operations().empty()) return absl::OkStatus();
  SLIP_RETURN_IF_ERROR(undo_.Save(batch.undo_lines));
  const absl::StatusOr<uint64_t> superseded_count =
      SendBatch(std::move(batch.request), node_.client());
  if (superseded_count.ok()) batch.outcome.superseded_count += *superseded_count;
  // An undo must not touch keys that the revert has left alone.
  if (IsRefusal(superseded_count.status())) SLIP_RETURN_IF_ERROR(undo_.TakeBack());
  return superseded_count.status();
}

}  // namespace slipstream::cli
