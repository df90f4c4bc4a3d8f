#include "storage/background/put_limit.h"

#include "base/error_reason.h"

namespace slipstream::storage {
namespace {

// One is the reserve. Space is taken a segment at a time, so of the other two one is sure to be
// had.
constexpr uint64_t kSegmentsBeyondPuts = 3;

}  // namespace

void PutLimit::Update(const Space& space) {
  const uint64_t needed_bytes = space.headroom_bytes + kSegmentsBeyondPuts * space.segment_bytes;
  const bool has_reserve = space.headroom_bytes != 0 && needed_bytes > space.unused_bytes;
  reserved_bytes_.store(has_reserve ? needed_bytes - space.unused_bytes : 0,
                        std::memory_order_relaxed);
  // Not every file system knows what is free, and a full one refuses by itself.
  is_reached_.store(space.headroom_bytes != 0 && space.free_bytes != 0 &&
                        space.free_bytes < needed_bytes &&
                        space.free_bytes + space.unused_bytes < needed_bytes,
                    std::memory_order_relaxed);
}

absl::Status PutLimit::Check() const {
  if (!is_reached()) return absl::OkStatus();
  return base::WithReason(
      absl::ResourceExhaustedError("no space for puts; they go on when there is: what is free is "
                                   "kept to collect deleted and expired keys"),
      base::kReasonDiskFull);
}

}  // namespace slipstream::storage
