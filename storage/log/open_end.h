// How a start judges the end of a segment of which the device does not give all pages. Part of
// log_recovery. The rules: docs/internals/storage_format.md, "Unread pages".
#ifndef SLIPSTREAM_STORAGE_LOG_OPEN_END_H_
#define SLIPSTREAM_STORAGE_LOG_OPEN_END_H_

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "storage/entry.h"
#include "storage/format/segment_scan.h"

namespace slipstream::storage {

// Returns whether more frames than `scan` has found in a file of `file_bytes` may stand in the
// pages `lost`. What cannot be read is not known to be torn: it may have been acknowledged.
bool IsEndUnread(const SegmentScan& scan, uint64_t file_bytes, absl::Span<const uint64_t> lost);

// Returns the offsets of the pages that ReadWhatIsLeft has filled, now or when `bytes` were copied.
std::vector<uint64_t> FindUnreadPages(absl::string_view bytes);

// Returns how far the log was known to be durable when a segment's end was left open.
Lsn DurableAtOpenEnd(Lsn first_lsn, Lsn last_lsn);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_LOG_OPEN_END_H_
