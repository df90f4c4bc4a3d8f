// LogInventory: the segments of a directory as their header pages tell them: those in use, those
// that no frame ever reached, and whether one is missing behind the log's end.
//
// Segments are made one after the other, each durably before the next, and none is left out. So
// each that is there says of all before it that they were there. The rules:
// docs/internals/storage_format.md, "Missing segments". Part of log_recovery; nothing else includes
// this.
#ifndef SLIPSTREAM_STORAGE_LOG_LOG_INVENTORY_H_
#define SLIPSTREAM_STORAGE_LOG_LOG_INVENTORY_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "storage/format/segment.h"
#include "storage/io/aligned_buffer.h"
#include "storage/io/file_system.h"
#include "storage/log/log_recovery.h"
#include "storage/log/log_segment.h"
#include "storage/recovery_report.h"

namespace slipstream::storage {

// A segment's file and what its header page says.
struct FoundSegment {
  std::unique_ptr<LogSegment> segment;
  std::string path;
  absl::optional<SegmentHeader> header;  // nullopt: not in use, or damaged.
  uint64_t recycled_incarnation = 0;     // As its mark says; 0: it has none.
  std::string header_problem;
  bool has_our_magic = false;
  bool is_header_unread = false;  // The device did not give that page.
};

struct LogInventory {
  std::vector<FoundSegment> in_use;                   // Ascending.
  std::vector<std::unique_ptr<LogSegment>> prepared;  // The next ones, with no number left out.
  uint64_t node_id = 0;                               // As given, or as found; 0: there is none.
  // Of the segment that followed those in use, and that is missing; nullopt: none is known to be.
  absl::optional<uint64_t> missing_number;
  // Of files behind it, which say that it was there: to be removed, in this order, each durably
  // before the next, once the identity says so. Descending.
  std::vector<uint64_t> witness_numbers;
  std::vector<DamagedRange> damaged;  // What cost no record.
};

// Looks at the segments `numbers` (ascending) of `directory`. Removes those that compaction
// dropped, and those behind the log's end that are no use: torn, damaged, of another length, or
// parted from it by one of these. Errors as RecoverLog.
absl::StatusOr<LogInventory> TakeLogInventory(FileSystem* fs, absl::string_view directory,
                                              absl::Span<const uint64_t> numbers,
                                              const LogRecoveryOptions& options,
                                              absl::optional<AlignedBuffer>& buffer);

// Returns the refusal of a file that is not this node's.
absl::Status ForeignSegment(const std::string& path, absl::string_view problem);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_LOG_LOG_INVENTORY_H_
