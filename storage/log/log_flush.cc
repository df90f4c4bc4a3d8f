// The writing side of Log: frames to files, in order, and what a sync makes of them.

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstring>
#include <memory>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/coding.h"
#include "base/crc32c.h"
#include "base/status_macros.h"
#include "storage/format/segment.h"
#include "storage/io/disk_full.h"
#include "storage/log/log.h"

namespace slipstream::storage {

absl::StatusOr<Lsn> Log::Flush(Mode mode) {
  const Lsn target = appended_lsn();
  absl::MutexLock flush_lock(&flush_mutex_);
  SLIP_RETURN_IF_ERROR(FlushUpTo(target, mode));
  return durable_lsn();
}

// Records behind `target`, which is the end of an append, may be left to the next flush: this one
// must end.
absl::Status Log::FlushUpTo(Lsn target, Mode mode) {
  do {
    if (next_.started_lsn < target) {
      OwnWrites own;
      const absl::Status started = StartWrites(target, mode, own);
      // Whatever has failed: the disk still reads their memory.
      while (own.count > 0) AwaitWrite(own);
      SLIP_RETURN_IF_ERROR(started);
      SLIP_RETURN_IF_ERROR(status());
      SLIP_RETURN_IF_ERROR(own.no_space);
    }
    const auto is_written = [this, target]() ABSL_SHARED_LOCKS_REQUIRED(flush_mutex_) {
      return written_lsn_ >= target || IsQuiet();
    };
    flush_mutex_.Await(absl::Condition(&is_written));
    SLIP_RETURN_IF_ERROR(status());
    // Else a frame of another thread's found no space: this one sees for itself.
  } while (written_lsn_ < target);
  if (mode == Mode::kSync && durable_lsn() < target) {
    AwaitQuiet();
    if (unsynced_) SLIP_RETURN_IF_ERROR(SyncWritten());
  }
  return status();
}

// Starts to write frames until what was appended up to `target` is on its way. A thread that has
// writes of its own under way waits for nothing but those, as others wait for them.
absl::Status Log::StartWrites(Lsn target, Mode mode, OwnWrites& own) {
  while (next_.started_lsn < target && own.no_space.ok()) {
    if (own.count > 0 && (own.count == own.queue->depth() || !MayStartWrite())) {
      AwaitWrite(own);
      continue;
    }
    // Waits first and takes a frame then: meanwhile that one fills.
    flush_mutex_.Await(absl::Condition(this, &Log::MayStartWrite));
    if (next_.started_lsn >= target) break;  // Another thread took it.
    SLIP_ASSIGN_OR_RETURN(LogFrame* const frame, NextToWrite());
    if (frame->segment != next_.segment) {
      if (own.count > 0) {
        AwaitWrite(own);
        continue;
      }
      if (!IsQuiet()) {
        AwaitQuiet();
        continue;
      }
      SLIP_RETURN_IF_ERROR(Activate(frame->segment, frame->first_lsn));
    }
    const bool is_last = frame->last_lsn() >= target;
    if (own.queue == nullptr) {
      // A lone frame gains nothing by a queue that has several under way.
      own.queue = is_last ? NewInPlaceQueue() : fs_->NewWriteQueue();
    }
    StartWrite(*frame, is_last ? mode : Mode::kWrite, own);
  }
  return absl::OkStatus();
}

// Makes all durable that was appended before the call. Then no frame is in flight, and none will be
// until flush_mutex_ is let go.
absl::Status Log::FlushAll() {
  do {
    SLIP_RETURN_IF_ERROR(FlushUpTo(appended_lsn(), Mode::kSync));
    AwaitQuiet();
    SLIP_RETURN_IF_ERROR(status());
  } while (written_lsn_ != decided_lsn_);
  return unsynced_ ? SyncWritten() : absl::OkStatus();
}

bool Log::MayStartWrite() const {
  // Through the page cache, a write-back that failed is reported to whichever call on the file
  // comes first, be it of another frame: then no second one may be under way.
  const bool is_direct = next_.segment == nullptr || next_.segment->file->io_path().direct;
  const size_t in_flight_max = is_direct ? options_.frames_in_flight_max : 1;
  return quiet_wanted_count_ == 0 && !lacks_space_ && in_flight_.size() < in_flight_max;
}

void Log::AwaitQuiet() {
  ++quiet_wanted_count_;
  flush_mutex_.Await(absl::Condition(this, &Log::IsQuiet));
  --quiet_wanted_count_;
}

// Returns the first frame that is not in flight; there must be one, sealed or open.
absl::StatusOr<LogFrame*> Log::NextToWrite() {
  absl::MutexLock lock(&mutex_);
  // Once a write has failed, what is in flight and what is sealed need not match.
  SLIP_RETURN_IF_ERROR(status_);
  if (sealed_frames_.size() == in_flight_.size()) SealOpenFrame();
  return sealed_frames_[in_flight_.size()].get();
}

// With kSync, it gets durable too if that takes no second call.
void Log::StartWrite(LogFrame& frame, Mode mode, OwnWrites& own) {
  SLIP_CHECK(frame.segment == next_.segment && frame.offset == next_.offset);
  SLIP_CHECK(frame.first_lsn == next_.started_lsn + 1);
  FrameHeader header{
      .incarnation = next_.incarnation,
      .segment_number = next_.segment_number,
      .frame_number = next_.frame_number + 1,
      .first_lsn = frame.first_lsn,
      .durable_lsn = durable_lsn(),
      .payload_bytes = frame.payload_bytes,
      .record_count = frame.record_count,
      .payload_crc32c = base::Crc32c(
          absl::string_view(frame.buffer.data() + kFrameHeaderBytes, frame.payload_bytes)),
      .previous_header_crc32c = next_.header_crc32c,
  };
  header.header_crc32c = FrameHeaderCrc(header);
  // Readers copy from the payload meanwhile; the header is for the thread that writes the frame.
  std::memcpy(frame.buffer.data(), &header, sizeof(header));
  next_.frame_number = header.frame_number;
  next_.header_crc32c = header.header_crc32c;
  next_.offset += frame.bytes();
  next_.started_lsn = frame.last_lsn();
  witnessed_lsn_ = header.durable_lsn;
  // One wait for the device in place of two, if nothing else waits to be synced.
  const bool becomes_durable = mode == Mode::kSync && !unsynced_;
  if (!becomes_durable) unsynced_ = true;
  in_flight_.push_back({.write = {.file = next_.segment->file.get(),
                                  .offset = frame.offset,
                                  .bytes = {frame.buffer.data(), frame.bytes()},
                                  .durably = becomes_durable}});
  ++own.count;
  FileWrite* const write = &in_flight_.back().write;
  flush_mutex_.Unlock();
  own.queue->Start(write);
  flush_mutex_.Lock();
}

// Waits until a write of the caller's own has ended, and takes back the frames that are done with
// all before them. After a failed write nothing more counts as written.
void Log::AwaitWrite(OwnWrites& own) {
  flush_mutex_.Unlock();
  const FileWrite* const done = own.queue->AwaitOne();
  const bool found_none = IsDiskFull(done->status);
  const bool failed = !done->status.ok() && !found_none;
  if (failed) Fail(done->status).IgnoreError();
  flush_mutex_.Lock();
  --own.count;
  write_failed_ = write_failed_ || failed;
  if (found_none) {
    own.no_space = done->status;
    lacks_space_ = true;
    is_stalled_.store(true, std::memory_order_relaxed);
  }
  for (FrameInFlight& flight : in_flight_) flight.is_done |= &flight.write == done;
  for (; !in_flight_.empty() && in_flight_.front().is_done; in_flight_.pop_front()) {
    if (write_failed_) continue;
    if (!in_flight_.front().write.status.ok()) break;
    TakeBack(in_flight_.front());
  }
  const bool all_done = std::all_of(in_flight_.begin(), in_flight_.end(),
                                    [](const FrameInFlight& flight) { return flight.is_done; });
  if (lacks_space_ && all_done) TakeUpAgain();
}

// Makes the first frame that found no space, and all behind it, wait to be written again, to the
// same places. Nobody was told of them, and no sync has failed, so that nothing is in doubt: a
// crash leaves any part of them, which is a torn tail.
void Log::TakeUpAgain() {
  lacks_space_ = false;
  if (in_flight_.empty()) return;
  in_flight_.clear();
  absl::MutexLock lock(&mutex_);
  const LogFrame& frame = *sealed_frames_.front();
  FrameHeader header;
  std::memcpy(&header, frame.buffer.data(), sizeof(header));
  next_.offset = frame.offset;
  next_.frame_number = header.frame_number - 1;
  next_.header_crc32c = header.previous_header_crc32c;
  next_.started_lsn = frame.first_lsn - 1;
  witnessed_lsn_ = 0;  // Not known: whoever asks writes another witness.
}

void Log::TakeBack(const FrameInFlight& flight) {
  absl::MutexLock lock(&mutex_);
  std::unique_ptr<LogFrame> frame = std::move(sealed_frames_.front());
  sealed_frames_.pop_front();
  const uint64_t end_position = PositionOf(frame->segment->number, frame->offset + frame->bytes());
  written_lsn_ = frame->last_lsn();
  if (!frame->is_undecided) {
    decided_lsn_ = written_lsn_;
    decided_position_ = end_position;
  }
  counts_.frames.fetch_add(1, std::memory_order_relaxed);
  if (flight.write.durably) NoteDurable();
  unflushed_bytes_ -= frame->payload_bytes;
  written_position_.store(end_position, std::memory_order_release);
  const uint64_t spare_frames_max = options_.unflushed_bytes_max / options_.frame_bytes_target + 2;
  if (frame->buffer.capacity() == options_.frame_bytes_target &&
      spare_frames_.size() < spare_frames_max) {
    spare_frames_.push_back(std::move(frame));
  }
}

// Puts the next segment into use; no frame may be in flight. Its header says where the one before
// ends, so that one must be durable up to there first: else a crash could leave the claim without
// what it claims.
absl::Status Log::Activate(LogSegment* segment, Lsn first_lsn) {
  SLIP_CHECK(IsQuiet());
  // The file was made a while ago.
  SLIP_RETURN_IF_ERROR(CheckDirectory());
  if (unsynced_) SLIP_RETURN_IF_ERROR(SyncWritten());
  SegmentHeader header{
      .node_id = options_.node_id,
      .segment_number = segment->number,
      .segment_bytes = segment->bytes,
      .first_lsn = first_lsn,
      .previous_segment_number = next_.segment_number,
      .previous_incarnation = next_.incarnation,
      .previous_end_offset = next_.offset,
      .previous_last_lsn = written_lsn_,
  };
  // An earlier version prepared it from the file of a dropped one.
  const bool is_recycled = segment->incarnation != 0;
  header.incarnation = segment->incarnation;
  while (header.incarnation == 0) header.incarnation = rng_.Next();
  AlignedBuffer page(kPageBytes);
  const std::string encoded = EncodeSegmentHeader(header, is_recycled);
  std::memcpy(page.data(), encoded.data(), kPageBytes);
  counts_.syncs.fetch_add(1, std::memory_order_relaxed);
  if (absl::Status status = segment->file->WriteDurably(0, page.view()); !status.ok()) {
    // Without a header it is a prepared segment still, or one whose activation was torn.
    if (!IsDiskFull(status)) return Fail(status);
    is_stalled_.store(true, std::memory_order_relaxed);
    return status;
  }
  used_.NoteActivated(*segment, header);
  next_.segment = segment;
  next_.segment_number = header.segment_number;
  next_.incarnation = header.incarnation;
  next_.offset = kPageBytes;
  next_.frame_number = 0;
  next_.header_crc32c = base::LoadLittle<uint32_t>(page.data() + offsetof(SegmentHeader, crc32c));
  witnessed_lsn_ = header.previous_last_lsn;
  return absl::OkStatus();
}

// No frame may be in flight. Not after a failure, which another thread may have met while this one
// waited: the system reports a failed write-back once, so that a second sync would succeed.
absl::Status Log::SyncWritten() {
  SLIP_CHECK(IsQuiet());
  SLIP_RETURN_IF_ERROR(status());
  if (absl::Status status = next_.segment->file->SyncData(); !status.ok()) return Fail(status);
  unsynced_ = false;
  NoteDurable();
  return absl::OkStatus();
}

// All that was written and taken back is durable now.
void Log::NoteDurable() {
  counts_.syncs.fetch_add(1, std::memory_order_relaxed);
  durable_position_.store(decided_position_, std::memory_order_release);
  durable_lsn_.store(decided_lsn_, std::memory_order_release);
}

absl::StatusOr<LogCut> Log::Cut() {
  absl::MutexLock flush_lock(&flush_mutex_);
  SLIP_RETURN_IF_ERROR(FlushAll());
  LogCut cut{.last_lsn = written_lsn_};
  const LogSegment* const torn = [this] {
    absl::MutexLock lock(&mutex_);
    return torn_segment_;
  }();
  for (const std::shared_ptr<LogSegment>& segment : used_.List()) {
    // Those behind are waited for by frames in memory; their files hold nothing yet.
    if (segment->number > next_.segment_number) break;
    // MendTail may let the log go on in a torn one.
    const bool is_open = segment.get() == next_.segment || segment.get() == torn;
    // Only who holds flush_mutex_ changes what is described.
    SealedSegment as_sealed = Describe(*segment);
    if (is_open) {
      as_sealed.link.end_offset = next_.offset;
      as_sealed.link.last_lsn = written_lsn_;
    }
    cut.segments.push_back({.as_sealed = as_sealed,
                            .number = segment->number,
                            .bytes = segment->bytes,
                            .end_offset = is_open ? next_.offset : segment->bytes,
                            .is_open = is_open,
                            .file = is_open ? std::shared_ptr<const File>(segment->file)
                                            : used_.OpenedWhenRead(segment)});
  }
  return cut;
}

absl::Status Log::WriteWitness() {
  absl::MutexLock flush_lock(&flush_mutex_);
  SLIP_RETURN_IF_ERROR(FlushAll());
  return WriteWitnessLocked();
}

// No frame may be in flight, and all that was written must be durable.
absl::Status Log::WriteWitnessLocked() {
  SLIP_CHECK(IsQuiet() && !unsynced_);
  if (witnessed_lsn_ == written_lsn_) return absl::OkStatus();
  {
    absl::MutexLock lock(&mutex_);
    const bool idle = open_frame_ == nullptr && sealed_frames_.empty();
    // Without room for it there is no witness: the next segment's header will be one.
    if (!idle || FrameFor(0, AppendPurpose::kWrite) == nullptr) return absl::OkStatus();
  }
  return WriteEmptyFrame();
}

// Writes the open frame, which was opened for no record, and syncs it. No frame may be in flight,
// and all that was written must be durable.
absl::Status Log::WriteEmptyFrame() {
  SLIP_ASSIGN_OR_RETURN(LogFrame* const witness, NextToWrite());
  if (witness->segment != next_.segment) {
    SLIP_RETURN_IF_ERROR(Activate(witness->segment, witness->first_lsn));
  }
  // No other frame is started before it is durable: that makes a gap without records tell of
  // damage.
  ++quiet_wanted_count_;
  OwnWrites own{.queue = NewInPlaceQueue()};
  StartWrite(*witness, Mode::kSync, own);
  AwaitWrite(own);
  --quiet_wanted_count_;
  SLIP_RETURN_IF_ERROR(status());
  return own.no_space;
}

void Log::HurryWitness() {
  absl::MutexLock flush_lock(&flush_mutex_);
  witness_pace_.Hurry();
}

absl::StatusOr<bool> Log::Maintain() {
  // What found no space may have nobody else to write it.
  if (is_stalled_.exchange(false)) SLIP_RETURN_IF_ERROR(Flush(Mode::kSync).status());
  absl::Status prepared;
  if (!HasPreparedEnough()) {
    prepared = PrepareSegment(Retry::kNow, [this] { return HasPreparedEnough(); });
    if (prepared.ok()) return true;
    // A full disk may stay full for long; a witness needs no new segment.
    if (!absl::IsResourceExhausted(prepared)) return prepared;
  } else if (reserve_policy_.Regrets(counts_)) {
    absl::ReleasableMutexLock lock(&mutex_);
    if (append_segment_ != nullptr && append_segment_->is_reserved) {
      lock.Release();
      SLIP_RETURN_IF_ERROR(StartNextSegment(0));
      return true;
    }
  }
  {
    absl::MutexLock flush_lock(&flush_mutex_);
    SLIP_RETURN_IF_ERROR(status());
    const Lsn appended = appended_lsn();
    if (witness_pace_.Step(appended) && appended == durable_lsn()) {
      AwaitQuiet();
      if (!unsynced_) SLIP_RETURN_IF_ERROR(WriteWitnessLocked());
    }
  }
  SLIP_RETURN_IF_ERROR(prepared);
  return false;
}

}  // namespace slipstream::storage
