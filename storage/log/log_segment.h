// The segments of a log as it runs: those in use, what is known of each, and where a recovered log
// goes on. What a segment's file holds: segment.h.
#ifndef SLIPSTREAM_STORAGE_LOG_LOG_SEGMENT_H_
#define SLIPSTREAM_STORAGE_LOG_LOG_SEGMENT_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "storage/entry.h"
#include "storage/format/segment.h"
#include "storage/io/file_system.h"
#include "storage/key_state.h"
#include "storage/recovery_report.h"

namespace slipstream::storage {

// Positions order all places of a log in one number.
inline uint64_t PositionOf(uint64_t segment_number, uint64_t offset) {
  return (segment_number << 32) | offset;
}

// A segment that claims far more records than fit into any has an *open end*: a start has left
// LSNs out behind it, and each later one looks for its frames anew.
inline bool IsOpenEnd(Lsn first_lsn, Lsn last_lsn) {
  return last_lsn >= first_lsn + kOpenEndLsnCount / 2;
}

// A segment that is in use or prepared. Its owner says which lock guards it; what is atomic, none.
struct LogSegment {
  uint64_t number = 0;
  uint64_t bytes = 0;
  // Open. Of a full segment only while it was read lately, or was dropped under somebody: then
  // null.
  std::shared_ptr<File> file;
  std::weak_ptr<File> last_file;      // Of a full one, as it was open last: who reads it has it.
  std::atomic<bool> was_read{false};  // Since it was last considered for closing.
  // Known from when it is in use; the incarnation of a recycled one, from when it is prepared.
  SegmentLink previous;
  uint64_t incarnation = 0;
  // Known when it takes no more frames.
  uint64_t end_offset = 0;
  Lsn last_lsn = 0;
  bool damaged = false;      // Open reported damage of it, or found an open end.
  bool is_reserved = false;  // In this life, by File::Reserve.

  std::atomic<uint64_t> record_bytes{0};  // Of its Puts and Deletes.
  // Something else than compaction's copies was appended: it may be packed more tightly.
  std::atomic<bool> holds_writes{false};
  // Commits of streamed transactions: dead or not, they are copied or kept.
  std::atomic<bool> holds_commits{false};
  // The greatest bound of the Puts and Deletes that were appended in this life. One that no floor
  // may collect counts as kGreatestBound.
  std::atomic<KeyState> bound{KeyState::kLeastBound};
};

// A segment that takes no more frames and is durable whole; a snapshot that stays true until it is
// dropped.
struct SealedSegment {
  SegmentLink link;
  SegmentLink previous;
  uint64_t bytes = 0;  // Of the file, the unused rest too.
  uint64_t record_bytes = 0;
  bool holds_writes = false;
  bool holds_commits = false;
  bool damaged = false;  // Open reported damage of it.
  KeyState bound = KeyState::kGreatestBound;
};

// Returns what `segment` is as one that takes no more frames.
inline SealedSegment Describe(const LogSegment& segment) {
  return {.link = {.number = segment.number,
                   .incarnation = segment.incarnation,
                   .end_offset = segment.end_offset,
                   .last_lsn = segment.last_lsn},
          .previous = segment.previous,
          .bytes = segment.bytes,
          .record_bytes = segment.record_bytes.load(std::memory_order_relaxed),
          .holds_writes = segment.holds_writes.load(std::memory_order_relaxed),
          .holds_commits = segment.holds_commits.load(std::memory_order_relaxed),
          .damaged = segment.damaged,
          .bound = segment.bound.load(std::memory_order_relaxed)};
}

// A segment as part of the log at one moment.
struct CutSegment {
  SealedSegment as_sealed;  // As if it had taken no more frames from then on.
  uint64_t number = 0;
  uint64_t bytes = 0;  // Of the file.
  // What belongs to the moment, a multiple of 4096; behind it the file may change if it is_open.
  uint64_t end_offset = 0;
  bool is_open = false;  // It takes more frames; the others never change again.
  // Shared with the log and with reads: stays readable when the segment is dropped.
  std::shared_ptr<const File> file;
};

// Where more can be appended without another segment.
struct LogRoom {
  uint64_t rest_bytes = 0;      // Of the segment in use.
  uint64_t prepared_bytes = 0;  // Of prepared ones, without their header pages.
};

// The whole log at one moment, all of it durable.
struct LogCut {
  std::vector<CutSegment> segments;  // Ascending.
  Lsn last_lsn = 0;
};

// What an append is for: how much it leaves when the disk is full
// (docs/internals/storage_format.md, "A full disk").
enum class AppendPurpose : uint8_t {
  kWrite,         // The reserve, and some room for deletes.
  kDelete,        // The reserve.
  kUrgentDelete,  // The reserve less one segment, for which free space on the disk stands in.
  kCompact,       // Nothing.
};

// Where a recovered or empty log goes on.
struct LogTail {
  std::vector<std::unique_ptr<LogSegment>> segments;  // In use, ascending; numbers may be missing.
  std::vector<std::unique_ptr<LogSegment>> prepared;  // Ascending, above those.
  uint64_t next_segment_number = 1;                   // The next to prepare.
  // Whether the last one in use takes more frames, after end_offset; else the next frame starts a
  // new segment, whose header names end_offset.
  bool goes_on = false;
  // It could, were it not for what a crash has left behind end_offset.
  bool is_torn = false;
  uint64_t segment_number = 0;  // The last one in use, if any.
  uint64_t incarnation = 0;
  uint64_t end_offset = 0;
  uint64_t frame_number = 0;
  uint32_t header_crc32c = 0;
  Lsn last_lsn = 0;  // All of it durable, and witnessed.
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_LOG_LOG_SEGMENT_H_
