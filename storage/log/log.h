// Log: the append-only sequence of frames that is the node's single source of truth.
//
// Appending copies into the open frame; flushing writes and syncs the sealed ones, while the next
// one fills. Space is made ahead of need. What the bytes mean after a crash: log_recovery.h.
//
//   EnsureRoom   may do I/O; holds no lock that a reader or an appender needs
//   TryAppend    under the caller's stripe locks and mutex_: memory only
//   Flush, Cut   under flush_mutex_, let go while frames are written, so that several threads
//                can have some in flight; take mutex_ only to pick up and hand back frames
#ifndef SLIPSTREAM_STORAGE_LOG_LOG_H_
#define SLIPSTREAM_STORAGE_LOG_LOG_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/optional.h"
#include "absl/types/span.h"
#include "base/random.h"
#include "storage/entry.h"
#include "storage/io/file_system.h"
#include "storage/location.h"
#include "storage/log/frame_plan.h"
#include "storage/log/log_bytes.h"
#include "storage/log/log_frame.h"
#include "storage/log/log_options.h"
#include "storage/log/log_read.h"
#include "storage/log/log_segment.h"
#include "storage/log/pending_record.h"
#include "storage/log/reserve_policy.h"
#include "storage/log/used_segments.h"
#include "storage/log/witness_pace.h"

namespace slipstream::storage {

// Thread-safe.
class Log {
 public:
  // `fs` must outlive the log; `rng` gives incarnations.
  Log(FileSystem* fs, absl::string_view directory, const LogOptions& options, base::Random rng,
      LogTail tail);
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  // The largest payload that one TryAppend can take.
  uint64_t payload_bytes_max() const;

  // Makes TryAppend of `payload_bytes` likely to succeed: prepares a segment or flushes, if need
  // be. RESOURCE_EXHAUSTED if there is no space (a try that failed is repeated at every 64th call
  // for a write, and by Maintain), UNAVAILABLE (ENGINE_FAILED).
  absl::Status EnsureRoom(uint64_t payload_bytes, AppendPurpose purpose = AppendPurpose::kWrite)
      ABSL_LOCKS_EXCLUDED(flush_mutex_, prepare_mutex_, mutex_);

  // Appends `records` next to each other in one frame, sets their locations, and returns the LSN of
  // the last. No I/O, no waiting. 0 if room has to be ensured again (nothing was appended);
  // UNAVAILABLE (ENGINE_FAILED).
  absl::StatusOr<Lsn> TryAppend(absl::Span<PendingRecord> records,
                                AppendPurpose purpose = AppendPurpose::kWrite)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // The same for a transaction of any size whose Commit comes last: it takes as many new frames and
  // segments as it needs, and is appended whole or not at all.
  absl::Status EnsureRoomSpanning(absl::Span<const PendingRecord> records)
      ABSL_LOCKS_EXCLUDED(flush_mutex_, prepare_mutex_, mutex_);
  absl::StatusOr<Lsn> TryAppendSpanning(absl::Span<PendingRecord> records)
      ABSL_LOCKS_EXCLUDED(mutex_);

  // Returns the `count` bytes (not 0) at `location`, which must lie in one appended record: from
  // memory, or by one read of exactly the pages that they touch. NOT_FOUND if its segment was
  // dropped; others as File::Read.
  absl::StatusOr<LogBytes> Read(const Location& location, size_t count) const
      ABSL_LOCKS_EXCLUDED(mutex_);
  // The first half of it. Errors likewise. `last`, an earlier read, may have the file at hand.
  absl::StatusOr<StartedLogRead> StartRead(const Location& location, size_t count,
                                           const StartedLogRead* last = nullptr) const;

  enum class Mode { kWrite, kSync };
  // Writes what was appended before the call and, with kSync, syncs; returns durable_lsn().
  // RESOURCE_EXHAUSTED (DISK_FULL) if there is no space to write, as some file systems need some
  // even within a file: the next call tries again. After any other error the log has failed for
  // good.
  absl::StatusOr<Lsn> Flush(Mode mode) ABSL_LOCKS_EXCLUDED(flush_mutex_, mutex_);

  // Flushes with kSync and returns the log as it is then: records up to last_lsn, no later ones.
  absl::StatusOr<LogCut> Cut() ABSL_LOCKS_EXCLUDED(flush_mutex_, mutex_);
  LogRoom room() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Returns a place before which all records stand so far, and no later one.
  Location append_position() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Flushes with kSync and writes a witness, unless there is one or the log is not idle.
  absl::Status WriteWitness() ABSL_LOCKS_EXCLUDED(flush_mutex_, mutex_);

  // Returns the segments that take no more frames and are durable, ascending.
  std::vector<SealedSegment> SealedSegments() const { return used_.ListSealed(); }
  // Returns the segment that is appended to, if any, as if it ended where that has come to.
  absl::optional<SealedSegment> OpenSegment() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Makes the segment that is appended to take no more frames, and puts the next prepared one into
  // use; if there is none, one that is made for it, just long enough for `payload_bytes`. Errors as
  // EnsureRoom.
  absl::Status StartNextSegment(uint64_t payload_bytes)
      ABSL_LOCKS_EXCLUDED(flush_mutex_, prepare_mutex_, mutex_);
  // Returns the file of a segment in use, else null. The log must outlive it. It is opened when it
  // is read, which may fail with RESOURCE_EXHAUSTED, and is CANCELLED once the segment is dropped.
  std::shared_ptr<const File> FindFile(uint64_t segment_number) const;
  // Closes some files that are open only to be read again: the process has no descriptor left.
  void GiveUpDescriptors() { used_.GiveUpDescriptors(); }
  // Removes a sealed segment that the manifest says is dropped. After an error the next Open does.
  absl::Status DropSegment(uint64_t segment_number)
      ABSL_LOCKS_EXCLUDED(flush_mutex_, prepare_mutex_, mutex_);

  // Whether the last try to prepare a segment found the disk full, and nothing was freed since.
  bool is_out_of_space() const { return is_out_of_space_.load(std::memory_order_relaxed); }
  uint64_t NextSegmentBytes() const;
  // Whether there is a segment beside those that writes leave alone.
  bool HasPreparedEnough() const;
  // No segment is prepared for writes if fewer than `bytes` would stay free then.
  void set_headroom_bytes(uint64_t bytes) { headroom_bytes_ = bytes; }
  // Stops the log for good, unless it has failed already; returns status().
  absl::Status Fail(const absl::Status& cause) ABSL_LOCKS_EXCLUDED(mutex_);
  // Stops the log for good if its directory is no longer found at its path; returns status().
  absl::Status CheckDirectory() ABSL_LOCKS_EXCLUDED(mutex_);

  // See Engine::Maintain.
  absl::StatusOr<bool> Maintain() ABSL_LOCKS_EXCLUDED(flush_mutex_, prepare_mutex_, mutex_);
  void HurryWitness() ABSL_LOCKS_EXCLUDED(flush_mutex_);  // As WitnessPace::Hurry.
  Lsn appended_lsn() const { return appended_lsn_.load(std::memory_order_acquire); }
  Lsn durable_lsn() const { return durable_lsn_.load(std::memory_order_acquire); }
  bool IsDurable(const Location& location) const;
  absl::Status status() const ABSL_LOCKS_EXCLUDED(mutex_);
  LogStats stats() const ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  enum class Place { kOpenFrame, kSameSegment, kNextSegment, kNone };

  // Appending; log.cc.
  Place PlaceFor(uint64_t payload_bytes, AppendPurpose purpose) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  size_t KeptCount() const;
  void CountAppended(LogSegment& segment, uint64_t record_bytes, AppendPurpose purpose);
  LogFrame* FrameFor(uint64_t payload_bytes, AppendPurpose purpose)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void StartFrame(uint64_t payload_bytes, Lsn first_lsn) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  static void CopyInto(LogFrame& frame, absl::Span<PendingRecord> records);
  void SealOpenFrame() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void UseNextSegment() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool ReadFromFrames(const Location& location, size_t count, char* destination) const;
  enum class Retry { kNow, kSometimes, kNever };
  absl::Status PrepareSegment(Retry retry, absl::FunctionRef<bool()> has_enough);
  absl::Status CheckHeadroom() ABSL_EXCLUSIVE_LOCKS_REQUIRED(prepare_mutex_);
  absl::StatusOr<std::unique_ptr<LogSegment>> MakeSegment(uint64_t bytes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(prepare_mutex_);
  absl::StatusOr<bool> KeepAsReserve(const LogSegment& dropped) ABSL_LOCKS_EXCLUDED(prepare_mutex_);
  void NoteSpace(absl::Status no_space) ABSL_EXCLUSIVE_LOCKS_REQUIRED(prepare_mutex_);
  absl::Status MendTail();

  // Appending more than a frame; log_spanning.cc.
  FramePlan PlanSpanning(absl::Span<const PendingRecord> records) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool HasSegmentsFor(const FramePlan& plan) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  // Flushing; log_flush.cc. Those that wait, or write a frame, let go of flush_mutex_ meanwhile.
  absl::Status FlushUpTo(Lsn target, Mode mode) ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  absl::Status FlushAll() ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  absl::Status WriteWitnessLocked() ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  absl::Status WriteEmptyFrame() ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  absl::StatusOr<LogFrame*> NextToWrite() ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  absl::Status StartWrites(Lsn target, Mode mode, OwnWrites& own)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  void StartWrite(LogFrame& frame, Mode mode, OwnWrites& own)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  void AwaitWrite(OwnWrites& own) ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  void TakeUpAgain() ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  void TakeBack(const FrameInFlight& flight) ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  void AwaitQuiet() ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  bool IsQuiet() const ABSL_SHARED_LOCKS_REQUIRED(flush_mutex_) { return in_flight_.empty(); }
  bool MayStartWrite() const ABSL_SHARED_LOCKS_REQUIRED(flush_mutex_);
  absl::Status Activate(LogSegment* segment, Lsn first_lsn)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  absl::Status SyncWritten() ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);
  void NoteDurable() ABSL_EXCLUSIVE_LOCKS_REQUIRED(flush_mutex_);

  // Constant after construction.
  FileSystem* const fs_;
  const std::string directory_;
  const LogOptions options_;

  // One preparation at a time.
  mutable absl::Mutex prepare_mutex_ ABSL_ACQUIRED_BEFORE(mutex_);
  uint64_t next_segment_number_ ABSL_GUARDED_BY(prepare_mutex_);
  absl::Status no_space_ ABSL_GUARDED_BY(prepare_mutex_);  // Why the last preparation failed.
  uint64_t no_space_call_count_ ABSL_GUARDED_BY(prepare_mutex_) = 0;

  // What the next frame is written with. Held during all writing to segments in use but that.
  absl::Mutex flush_mutex_ ABSL_ACQUIRED_BEFORE(mutex_);
  base::Random rng_ ABSL_GUARDED_BY(flush_mutex_);
  NextFrame next_ ABSL_GUARDED_BY(flush_mutex_);
  // Of the first of sealed_frames_, in order. The oldest is not done.
  std::deque<FrameInFlight> in_flight_ ABSL_GUARDED_BY(flush_mutex_);
  // Who waits until no frame is in flight; no further one is started meanwhile.
  size_t quiet_wanted_count_ ABSL_GUARDED_BY(flush_mutex_) = 0;
  Lsn written_lsn_ ABSL_GUARDED_BY(flush_mutex_);
  // As of the last frame written that is not undecided: a crash may take back those behind.
  Lsn decided_lsn_ ABSL_GUARDED_BY(flush_mutex_);
  uint64_t decided_position_ ABSL_GUARDED_BY(flush_mutex_);
  Lsn witnessed_lsn_ ABSL_GUARDED_BY(flush_mutex_);  // What the disk says was durable.
  WitnessPace witness_pace_ ABSL_GUARDED_BY(flush_mutex_);
  bool write_failed_ ABSL_GUARDED_BY(flush_mutex_) = false;  // Of a frame; for good.
  // One in flight found no space: no other is started until all have ended.
  bool lacks_space_ ABSL_GUARDED_BY(flush_mutex_) = false;
  // Some frame is or will be written that takes a SyncData to be durable.
  bool unsynced_ ABSL_GUARDED_BY(flush_mutex_) = false;

  // The log lock: what appending touches.
  mutable absl::Mutex mutex_;
  absl::Status status_ ABSL_GUARDED_BY(mutex_);
  std::unique_ptr<LogFrame> open_frame_ ABSL_GUARDED_BY(mutex_);
  std::deque<std::unique_ptr<LogFrame>> sealed_frames_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::unique_ptr<LogFrame>> spare_frames_ ABSL_GUARDED_BY(mutex_);
  LogSegment* append_segment_ ABSL_GUARDED_BY(mutex_) = nullptr;
  uint64_t append_offset_ ABSL_GUARDED_BY(mutex_) = 0;  // After the last sealed frame.
  // Where the log ended when a crash tore it, until it goes on; null if it was not torn.
  LogSegment* torn_segment_ ABSL_GUARDED_BY(mutex_) = nullptr;
  std::deque<std::unique_ptr<LogSegment>> prepared_ ABSL_GUARDED_BY(mutex_);
  uint64_t unflushed_bytes_ ABSL_GUARDED_BY(mutex_) = 0;

  UsedSegments used_;

  std::atomic<Lsn> appended_lsn_;
  std::atomic<Lsn> durable_lsn_;
  std::atomic<uint64_t> written_position_;    // The log before it is in its files,
  std::atomic<uint64_t> durable_position_;    // or durable.
  std::atomic<bool> is_out_of_space_{false};  // Whether no_space_ is an error.
  std::atomic<bool> is_stalled_{false};  // What was appended last found no space to be written.
  std::atomic<uint64_t> headroom_bytes_{0};
  LogCounts counts_;
  ReservePolicy reserve_policy_;
};

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_LOG_LOG_H_
