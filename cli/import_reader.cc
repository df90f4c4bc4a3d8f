#include "cli/import_reader.h"

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "google/protobuf/duration.pb.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

absl::StatusOr<bool> ImportReader::Next(absl::Time now, v1::PipelineRequest& group,
                                        std::vector<uint64_t>& places) {
  group.set_id(++group_count_);
  size_t bytes = 0;
  while (error_.ok() && group.operations_size() < kGroupOperationsMax) {
    const absl::StatusOr<bool> more = Fetch(now);
    error_ = more.status();
    if (!error_.ok() || !*more) break;
    bytes += pending_.key.size() + pending_.value.size();
    if (bytes > kGroupBytesMax && !places.empty()) break;
    AddOperation(group);
    places.push_back(pairs_.place());
    is_pending_ = false;
  }
  if (!places.empty()) return true;
  SLIP_RETURN_IF_ERROR(error_);
  return false;
}

absl::StatusOr<bool> ImportReader::Fetch(absl::Time now) {
  do {
    const absl::StatusOr<bool> more =
        is_pending_ ? absl::StatusOr<bool>(true) : pairs_.Next(pending_);
    if (absl::IsInvalidArgument(more.status()) && leave_out_ != nullptr) {
      leave_out_(more.status());
      continue;
    }
    if (!more.ok() || !*more) return more;
    // Also of a pair that has waited since the last group was full.
    const bool has_expired =
        pending_.expires_at_ms != 0 &&
        pending_.expires_at_ms <= static_cast<uint64_t>(absl::ToUnixMillis(now));
    is_pending_ = !has_expired;
    expired_count_ += has_expired ? 1 : 0;
  } while (!is_pending_);
  return true;
}

void ImportReader::AddOperation(v1::PipelineRequest& group) const {
  v1::Operation& operation = *group.add_operations();
  operation.mutable_key()->assign(pending_.key.data(), pending_.key.size());
  if (mode_ == ImportMode::kDelete || pending_.is_delete) {
    operation.set_kind(v1::OPERATION_KIND_DELETE);
    return;
  }
  operation.set_kind(v1::OPERATION_KIND_PUT);
  operation.mutable_value()->assign(pending_.value.data(), pending_.value.size());
  operation.set_expires_at_ms(pending_.expires_at_ms);
}

uint64_t ImportReader::next_place() const {
  return is_pending_ || !error_.ok() ? pairs_.place() : pairs_.next_place();
}

}  // namespace slipstream::cli
