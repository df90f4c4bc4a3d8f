#include "storage/background/evacuator.h"

#include <algorithm>

#include "base/status_macros.h"
#include "storage/frame_size.h"

namespace slipstream::storage {

absl::StatusOr<bool> Evacuator::Step(uint64_t step_bytes, Visitor visit_from, Move move) {
  if (!found_.empty()) {
    for (uint64_t bytes = 0; !found_.empty() && bytes < step_bytes; found_.pop_back()) {
      SLIP_RETURN_IF_ERROR(move(found_.back()));
      bytes += std::max<uint64_t>(found_.back().entry.record_bytes, kPageBytes);
    }
    return true;
  }
  if (!next_key_id_.has_value()) {
    segment_numbers_ = damage_->TakeSegments();
    if (segment_numbers_.empty()) return false;
    next_key_id_ = base::KeyId{};
  }
  const auto look = [this](const LocatedEntry& located) {
    if (!located.damaged && segment_numbers_.contains(located.location.segment_number)) {
      found_.push_back(located);
    }
    return true;
  };
  SLIP_ASSIGN_OR_RETURN(next_key_id_, visit_from(*next_key_id_, look));
  return true;
}

}  // namespace slipstream::storage
