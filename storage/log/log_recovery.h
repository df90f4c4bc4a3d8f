// RecoverLog: reads all segments of a directory and says where the log goes on.
//
// Changes nothing on disk except that segments which no record ever reached and that are no use,
// and those that compaction dropped, are removed, so that a crash within it makes no difference to
// the next run.
// A transaction that the log ends within is cut off.
// The rules: docs/internals/storage_format.md.
#ifndef SLIPSTREAM_STORAGE_LOG_LOG_RECOVERY_H_
#define SLIPSTREAM_STORAGE_LOG_LOG_RECOVERY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "storage/entry.h"
#include "storage/format/manifest.h"
#include "storage/format/record.h"
#include "storage/io/file_system.h"
#include "storage/location.h"
#include "storage/log/log_segment.h"
#include "storage/recovery_report.h"

namespace slipstream::storage {

// What a checkpoint says of a segment that took no more frames then.
struct KnownSegment {
  uint64_t number = 0;
  uint64_t record_bytes = 0;  // As LogSegment::record_bytes; so are the others.
  bool holds_writes = false;
  bool holds_commits = false;
  bool damaged = false;
};

struct LogRecoveryOptions {
  // Segments of another node make the directory foreign; nullopt: the identity is damaged, take the
  // node_id from the segments.
  absl::optional<uint64_t> node_id;
  // Segments of which all is known from a checkpoint: not read where the headers around them prove
  // that nothing is missing.
  absl::Span<const KnownSegment> known_segments;
  Lsn durable_lsn = 0;               // Another file says that records up to here were durable.
  uint64_t segment_bytes = 0;        // Prepared segments that are longer are removed,
  uint64_t first_segment_bytes = 0;  // and those that are shorter; 0: than segment_bytes.
  // Streamed transactions that take effect before this are known from the checkpoint: not applied.
  Location known_before;
  // Segments that the manifest says are dropped: ascending, apart.
  absl::Span<const SegmentGap> gaps;
  // The last life left out no number when it made segments: one that is missing is a loss.
  bool has_all_numbers = false;

  bool MayPrepare(uint64_t bytes) const {
    const uint64_t bytes_min = first_segment_bytes == 0 ? segment_bytes : first_segment_bytes;
    return bytes >= bytes_min && bytes <= segment_bytes;
  }
};

// What is to become of a record.
enum class RecordFate : uint8_t {
  kApplies,
  kStreamed,   // Nothing, and its bytes are dead, unless it comes again as:
  kCommitted,  // It applies, as its Commit was read; it has the version and the dot that this
               // gives.
};

struct RecoveredRecord {
  RecordView record;
  Location location;
  Location effect;  // Where the log says that it applies: at its Commit if it was streamed.
  RecordFate fate = RecordFate::kApplies;

  // Whether it gives way to `held`, the entry that its key has so far, whatever their versions. The
  // copy of a Commit brings its records late, and what stands behind its effect may override them.
  bool IsOvertakenBy(const absl::optional<LocatedEntry>& held) const {
    return held.has_value() && effect < held->location;
  }
};
using OnRecovered = absl::FunctionRef<absl::Status(const RecoveredRecord& recovered)>;

struct LogRecovery {
  LogTail tail;
  uint64_t node_id = 0;   // As given, or as found.
  RecoveryReport report;  // What concerns the log: counts, damage, tail.
  // Segments behind the tail that the log goes on without, as a transaction was cut off or one
  // before them is lost: to be removed, each durably before the next, once the identity says how
  // far the log was durable, and before it goes on.
  std::vector<uint64_t> abandoned_numbers;  // Descending.
};

// Reads the segments `numbers` (ascending) of `directory`; calls `on_record` for each change, in
// the order in which they apply; an error that it returns ends the recovery. When this returns, all
// that was read is durable. FAILED_PRECONDITION (DIRECTORY_FOREIGN), DATA_LOSS for a Commit that no
// writer writes, or what the file system returns.
absl::StatusOr<LogRecovery> RecoverLog(FileSystem* fs, absl::string_view directory,
                                       absl::Span<const uint64_t> numbers,
                                       const LogRecoveryOptions& options, OnRecovered on_record);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_LOG_LOG_RECOVERY_H_
