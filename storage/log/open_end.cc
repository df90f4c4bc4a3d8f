#include "storage/log/open_end.h"

#include <algorithm>

#include "storage/frame_size.h"
#include "storage/log/log_segment.h"
#include "storage/log/segment_bytes.h"

namespace slipstream::storage {

bool IsEndUnread(const SegmentScan& scan, uint64_t file_bytes, absl::Span<const uint64_t> lost) {
  const bool ends_in_damage = !scan.damaged.empty() && scan.damaged.back().end_offset == file_bytes;
  const uint64_t end = ends_in_damage ? scan.damaged.back().first_offset : scan.end_offset;
  return std::ranges::any_of(lost, [&](uint64_t page) {
    return page == end || (page > end && (scan.torn || ends_in_damage));
  });
}

std::vector<uint64_t> FindUnreadPages(absl::string_view bytes) {
  std::vector<uint64_t> offsets;
  for (uint64_t offset = 0; offset < bytes.size(); offset += kPageBytes) {
    if (bytes.substr(offset, kPageBytes).find_first_not_of(kUnreadByte) == absl::string_view::npos)
      offsets.push_back(offset);
  }
  return offsets;
}

Lsn DurableAtOpenEnd(Lsn first_lsn, Lsn last_lsn) {
  // Several starts may have left LSNs out, one behind the other.
  const Lsn left_out_count = (last_lsn - first_lsn + kOpenEndLsnCount / 2) / kOpenEndLsnCount;
  return last_lsn - std::min(last_lsn, left_out_count * kOpenEndLsnCount);
}

}  // namespace slipstream::storage
