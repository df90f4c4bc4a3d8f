// Compactor: gets back the space of records that were replaced and of values that expired, one
// segment at a time.
//
// It copies what is current in the worst segment to the end of the log, notes in the manifest that
// the segment is dropped, and removes its file; the order of these steps, and what a crash between
// them leaves: docs/internals/storage_format.md, "Compaction". Which record is current, and how its
// copy comes into use, is the engine's to say.
#ifndef SLIPSTREAM_STORAGE_BACKGROUND_COMPACTOR_H_
#define SLIPSTREAM_STORAGE_BACKGROUND_COMPACTOR_H_

#include <atomic>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "base/key_id.h"
#include "storage/background/cold_search.h"
#include "storage/background/evacuator.h"
#include "storage/background/segment_table.h"
#include "storage/format/manifest.h"
#include "storage/format/record.h"
#include "storage/io/file_system.h"
#include "storage/location.h"
#include "storage/log/log.h"
#include "storage/log/log_segment.h"
#include "storage/log/segment_reader.h"
#include "storage/memory/keydir.h"

namespace slipstream::storage {

struct CompactorOptions {
  double dead_share = 0;            // As Options::compaction_dead_share.
  uint64_t step_bytes = 0;          // As Options::compaction_step_bytes.
  uint64_t frame_bytes_target = 0;  // As Options::frame_bytes_target.
};

struct CompactionStats {
  uint64_t dead_bytes = 0;     // Of sealed segments: all bytes that are no current record's.
  uint64_t remnant_bytes = 0;  // Of those, about.
  uint64_t expired_bytes =
      0;                    // Of current records there, but of values that may be dropped; about.
  uint64_t debt_bytes = 0;  // What can be freed beyond what the dead share allows: to be freed.
  uint64_t compacted_segment_count = 0;  // In this life.
  uint64_t failed_segment_count = 0;     // Not compacted, as they fail their checks.
};

// Thread-safe.
class Compactor {
 public:
  // Of a segment: whether no other one in use stands before it.
  enum class Age : uint8_t { kOldest, kYounger };

  // What the engine does for compaction. Called from Step alone, under no lock of the log.
  class Records {
   public:
    // If `located`, which stands in a segment of `age`, is the current record of `key_id`:
    // appends a copy of it and makes that the current one. Of a key that was collected it may
    // append a remnant. Returns whether it has appended. DATA_LOSS if it is current but known to be
    // damaged; FAILED_PRECONDITION if no segment can hold it; others as Log::EnsureRoom.
    virtual absl::StatusOr<bool> MoveIfNeeded(const LocatedRecord& located, base::KeyId key_id,
                                              Age age) = 0;
    // Whether keys may have been collected.
    virtual bool HasFloor() = 0;
    // Appends a copy of `record`, the Commit of a streamed transaction that stands at `from`, if
    // one of its records may still need it elsewhere. DATA_LOSS if it says what no writer writes;
    // others as Log::EnsureRoom.
    virtual absl::Status MoveCommit(const RecordView& record, const Location& from) = 0;
    // Returns how many bytes of a segment's current records need not be copied, as their values may
    // be dropped; about.
    virtual uint64_t ExpiredBytes(uint64_t segment_number) = 0;
    // Whether all records of `segment` are of collected keys or replaced, if its bound is that of
    // them all, and nobody needs to be told of those keys.
    virtual bool HasLapsed(const SealedSegment& segment) = 0;
    // As Slack::bytes.
    virtual uint64_t SlackBytes() = 0;

    // Whether a full segment holds records of a transaction that may still commit.
    virtual bool IsPinned(uint64_t segment_number) = 0;
    // A run in force cannot be read, or fails its checks. Returns why the engine stops.
    virtual absl::Status OnRunFailed(const absl::Status& cause) = 0;
    // The frame at `place` fails its checks; whose records stand there is not known.
    virtual void OnDamage(const Location& place, absl::string_view cause) = 0;
    // The manifest is about to name a segment as dropped. Errors as the file system.
    virtual absl::Status PrepareDrop(const SealedSegment& segment) = 0;
    // Returns a manifest without gaps that says what was given so far.
    virtual Manifest GivenSoFar() = 0;

   protected:
    ~Records() = default;
  };

  // All must outlive this, and the table be up to date. `gaps` are those of the manifest on disk.
  Compactor(FileSystem* fs, absl::string_view directory, const CompactorOptions& options, Log* log,
            SegmentTable* table, KeyDir* keydir, ColdSearch* search, Evacuator* evacuator,
            Records* records, std::vector<SegmentGap> gaps);
  Compactor(const Compactor&) = delete;
  Compactor& operator=(const Compactor&) = delete;

  enum class Effort : uint8_t {
    kBusy,
    kAtRest,      // Nobody else wants the device: a smaller dead share is worth copying for.
    kForDeletes,  // The disk is full, and a delete waits for space: any is.
  };

  // One bounded step: copies some, or drops a segment. Returns whether there may be more to do now.
  // RESOURCE_EXHAUSTED if there is no space to go on, UNAVAILABLE: the next call tries again,
  // unless the log has failed.
  absl::StatusOr<bool> Step(Effort effort) ABSL_LOCKS_EXCLUDED(mutex_);

  // Whether a segment is being compacted.
  bool is_busy() const ABSL_LOCKS_EXCLUDED(mutex_);

  // The segments that were dropped, as the manifest names them.
  std::vector<SegmentGap> gaps() const ABSL_LOCKS_EXCLUDED(mutex_);

  CompactionStats stats() const;

 private:
  struct Usage;
  // What a copy is expected to leave. At worst every dead record turns out to leave a remnant.
  enum class Remnants { kAtWorst, kAsCounted };

  Usage UsageOf(const SealedSegment& segment, Age age) const;
  absl::optional<SealedSegment> Pick(Effort effort, Remnants remnants) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool IsOldestInTheWay(const std::vector<SealedSegment>& all, Effort effort) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool HasFailed(const SealedSegment& segment) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool FitsAndIsUnlinked(const SealedSegment& segment, const Usage& usage,
                         uint64_t room_bytes) const;
  bool MayBeNeeded(const SealedSegment& segment, Age age) const;
  bool HasLapsed(const SealedSegment& segment, Age age) const;
  bool MayGoUnread(const SealedSegment& segment, Age age) const;
  bool IsUntouchable(const SealedSegment& segment, Age age) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  uint64_t CopyBytes(const Usage& usage) const;
  bool Frees(const SealedSegment& segment, Age age, const Usage& usage, uint64_t room_bytes,
             Remnants remnants) const;
  absl::StatusOr<bool> StartAnew() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status MakeSpare() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Take(const SealedSegment& segment) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::StatusOr<bool> Advance() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void NoteSome() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::StatusOr<bool> CopySome() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::StatusOr<bool> Move(const LocatedRecord& located, const base::KeyId& key_id)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Drop() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Decide(const Manifest& manifest) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  uint64_t LiveBytes(const SealedSegment& segment) const;
  uint64_t RemnantBytes(const SealedSegment& segment) const;
  void GiveUp() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Release() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  FileSystem* const fs_;
  const std::string directory_;
  const CompactorOptions options_;
  Log* const log_;
  SegmentTable* const table_;
  KeyDir* const keydir_;
  ColdSearch* const search_;
  Evacuator* const evacuator_;  // Takes the segments whose frames cannot be read.
  Records* const records_;
  const uint64_t last_inherited_number_;  // Later segments were begun in this life.

  // One step at a time; held during its I/O.
  mutable absl::Mutex mutex_;
  std::vector<SegmentGap> gaps_ ABSL_GUARDED_BY(mutex_);
  bool has_spare_ ABSL_GUARDED_BY(mutex_) = false;
  absl::optional<SegmentReader> victim_ ABSL_GUARDED_BY(mutex_);  // Being copied, or copied.
  Age victim_age_ ABSL_GUARDED_BY(mutex_) = Age::kYounger;
  bool is_emptied_ ABSL_GUARDED_BY(mutex_) = false;  // Then what fails its checks is passed over.
  bool is_lapsed_ ABSL_GUARDED_BY(mutex_) = false;   // Then it is not read on.
  // Goes before it, in bounds, to note what the runs are to be searched for.
  absl::optional<SegmentReader> scout_ ABSL_GUARDED_BY(mutex_);
  enum class Stage { kNote, kSearch, kCopy } stage_ ABSL_GUARDED_BY(mutex_) = Stage::kCopy;
  uint64_t noted_end_ ABSL_GUARDED_BY(mutex_) = 0;     // Where the first record stands that is not.
  uint64_t seen_bytes_ ABSL_GUARDED_BY(mutex_) = 0;    // Of the victim's records: moved, or dead.
  std::set<uint64_t> failed_ ABSL_GUARDED_BY(mutex_);  // Numbers of segments.

  std::atomic<uint64_t> compacted_segment_count_{0};
  std::atomic<uint64_t> failed_segment_count_{0};
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_BACKGROUND_COMPACTOR_H_
