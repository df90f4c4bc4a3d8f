// UsedSegments: the segments of a log that are in use, and their files, few of which are open.
//
// A full segment's file is opened when somebody reads it, and closed when others were read since.
// Who reads one has it until he is done, also if the segment is dropped meanwhile.
#ifndef SLIPSTREAM_STORAGE_LOG_USED_SEGMENTS_H_
#define SLIPSTREAM_STORAGE_LOG_USED_SEGMENTS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "storage/format/segment.h"
#include "storage/io/file_system.h"
#include "storage/log/log_segment.h"

namespace slipstream::storage {

struct UsedSegmentsOptions {
  size_t open_files_max = 0;  // Of full segments, kept open to be read again.
  uint64_t sealed_below = 0;  // All before this one are full.
};

// Thread-safe. A leaf among the locks, which is not held while a file is opened or closed.
class UsedSegments {
 public:
  // `fs` must outlive this.
  UsedSegments(FileSystem* fs, absl::string_view directory, const UsedSegmentsOptions& options);
  UsedSegments(const UsedSegments&) = delete;
  UsedSegments& operator=(const UsedSegments&) = delete;

  // Adds `segment`, whose number is the greatest.
  void Add(std::shared_ptr<LogSegment> segment) ABSL_LOCKS_EXCLUDED(mutex_);
  // Notes what the header of `segment` says now that it is written, and with that where the one
  // before, which is full and durable, ends.
  void NoteActivated(LogSegment& segment, const SegmentHeader& header) ABSL_LOCKS_EXCLUDED(mutex_);
  // Takes out a full segment, which must be there.
  std::shared_ptr<LogSegment> Take(uint64_t number) ABSL_LOCKS_EXCLUDED(mutex_);

  // Returns the segment of this number; null if it is not in use.
  std::shared_ptr<LogSegment> Find(uint64_t number) const ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns all, ascending.
  std::vector<std::shared_ptr<LogSegment>> List() const ABSL_LOCKS_EXCLUDED(mutex_);
  std::vector<SealedSegment> ListSealed() const ABSL_LOCKS_EXCLUDED(mutex_);
  size_t count() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns how the file of the last one, which is open, is read and written; nullopt if there is
  // none.
  absl::optional<IoPath> io_path() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Of their files.
  uint64_t bytes() const { return bytes_.load(std::memory_order_relaxed); }

  // Returns the open file of `segment`, which may have been taken out. Errors as FileSystem::Open.
  absl::StatusOr<std::shared_ptr<File>> Open(const std::shared_ptr<LogSegment>& segment) const
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns the same as a file that is opened whenever it is read: reading may fail as Open does.
  std::shared_ptr<const File> OpenedWhenRead(std::shared_ptr<LogSegment> segment) const;
  // The same, but it does not keep the segment: once that is taken out, reading is CANCELLED.
  std::shared_ptr<const File> WhileUsed(uint64_t number) const;
  // Returns whether nobody but the caller has `segment`, which was taken out, or its file.
  static bool IsAlone(const std::shared_ptr<LogSegment>& segment);
  // Keeps the file of a segment that was taken out open for those who have it, so that it needs no
  // name.
  absl::Status KeepOpen(const std::shared_ptr<LogSegment>& segment) const
      ABSL_LOCKS_EXCLUDED(mutex_);
  // Where the process has no descriptor left: closes half of the files that are open only to be
  // read again, and keeps no more from now on. Returns whether there were any.
  bool GiveUpDescriptors() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  using Segments = std::deque<std::shared_ptr<LogSegment>>;

  Segments::const_iterator Locate(uint64_t number) const ABSL_SHARED_LOCKS_REQUIRED(mutex_);
  std::vector<std::shared_ptr<File>> CloseSome(size_t count_max) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  FileSystem* const fs_;
  const std::string directory_;
  std::atomic<uint64_t> bytes_{0};

  // Read by every Get from disk. Guards the files of full segments, too.
  mutable absl::Mutex mutex_;
  Segments segments_ ABSL_GUARDED_BY(mutex_);      // Ascending.
  uint64_t sealed_below_ ABSL_GUARDED_BY(mutex_);  // The last one activated.
  // Full ones whose file is open, or was when they were taken out; the next to be closed first.
  mutable std::deque<uint64_t> open_numbers_ ABSL_GUARDED_BY(mutex_);
  mutable size_t open_files_max_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_LOG_USED_SEGMENTS_H_
