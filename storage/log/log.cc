#include "storage/log/log.h"

#include <algorithm>
#include <cstring>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/check.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "storage/ceilings.h"
#include "storage/format/segment.h"
#include "storage/io/disk_full.h"
#include "storage/io/nonblocking.h"

namespace slipstream::storage {
namespace {

// Returns what a Put or a Delete means for LogSegment::bound.
KeyState BoundOf(const RecordHeader& header) {
  const bool is_mortal = header.type == RecordType::kDelete || header.expires_at_ms != 0;
  return is_mortal && !IsStreamed(header) ? storage::BoundOf(header.hlc, header.expires_at_ms)
                                          : KeyState::kGreatestBound;
}

// Calls between two tries to prepare a segment on a full disk, each of which writes until it fails.
constexpr uint64_t kCallsPerRetry = 64;
// On a full disk writes leave this part of the last segment that they may use to deletes,
constexpr uint64_t kDeleteDivisor = 4;
// and one more segment for so many in use: copies may take a little more room than what they are
// copies of, and what is dead may be spread over all of them.
constexpr uint64_t kSegmentsPerKept = 128;
// Segments that a log has before they get longer, at least.
constexpr uint64_t kSegmentsPerLog = 8;

// What an append leaves of the segment that it goes to, and how many others are prepared then.
struct LeftRoom {
  uint64_t segment_bytes = 0;  // Of that segment.
  uint64_t rest_bytes = 0;
  size_t prepared_count = 0;
};

// Returns whether an append of this purpose may leave no more, if writes leave `kept_count`.
bool MayLeave(const LeftRoom& left, AppendPurpose purpose, size_t kept_count,
              const LogOptions& options) {
  switch (purpose) {
    case AppendPurpose::kWrite:
      if (left.prepared_count != kept_count || kept_count == 0) {
        return left.prepared_count >= kept_count;
      }
      return left.rest_bytes >= left.segment_bytes / kDeleteDivisor;
    case AppendPurpose::kDelete:
      return left.prepared_count >= options.reserve_segments;
    case AppendPurpose::kUrgentDelete:
      return left.prepared_count + 1 >= options.reserve_segments;
    case AppendPurpose::kCompact:
      return true;
  }
  return false;
}

}  // namespace

Log::Log(FileSystem* fs, absl::string_view directory, const LogOptions& options, base::Random rng,
         LogTail tail)
    : fs_(fs),
      directory_(directory),
      options_(options),
      next_segment_number_(tail.next_segment_number),
      rng_(rng),
      next_{.segment_number = tail.segment_number,
            .incarnation = tail.incarnation,
            .offset = tail.end_offset,
            .frame_number = tail.frame_number,
            .header_crc32c = tail.header_crc32c,
            .started_lsn = tail.last_lsn},
      written_lsn_(tail.last_lsn),
      decided_lsn_(tail.last_lsn),
      decided_position_(PositionOf(tail.segment_number, tail.end_offset)),
      witnessed_lsn_(tail.last_lsn),
      witness_pace_(tail.last_lsn),
      used_(fs, directory,
            {.open_files_max = options.open_files_max, .sealed_below = tail.segment_number}),
      appended_lsn_(tail.last_lsn),
      durable_lsn_(tail.last_lsn),
      written_position_(PositionOf(tail.segment_number, tail.end_offset)),
      durable_position_(PositionOf(tail.segment_number, tail.end_offset)) {
  if (tail.goes_on || tail.is_torn) {
    SLIP_CHECK(!tail.segments.empty());
    SLIP_CHECK(tail.segments.back()->number == tail.segment_number);
  }
  if (tail.goes_on) {
    next_.segment = append_segment_ = tail.segments.back().get();
    append_offset_ = tail.end_offset;
  } else if (tail.is_torn) {
    torn_segment_ = tail.segments.back().get();
  }
  for (std::unique_ptr<LogSegment>& segment : tail.segments) used_.Add(std::move(segment));
  prepared_.insert(prepared_.end(), std::make_move_iterator(tail.prepared.begin()),
                   std::make_move_iterator(tail.prepared.end()));
}

uint64_t Log::payload_bytes_max() const {
  return FirstSegmentBytes(options_) - kPageBytes - kFrameHeaderBytes;
}

// Returns how long the next segment is made: as short as it may be, or twice and so on, while an
// eighth of the log is more. So a small store takes little, and a large one has few segments.
uint64_t Log::NextSegmentBytes() const {
  uint64_t bytes = FirstSegmentBytes(options_);
  while (bytes < std::min(options_.segment_bytes, used_.bytes() / kSegmentsPerLog)) bytes *= 2;
  return std::min(bytes, options_.segment_bytes);
}

absl::Status Log::EnsureRoom(uint64_t payload_bytes, AppendPurpose purpose) {
  SLIP_CHECK(payload_bytes <= payload_bytes_max());
  if (Nonblocking::IsOn()) {
    absl::MutexLock lock(&mutex_);
    SLIP_RETURN_IF_ERROR(status_);
    const bool has_room = !is_stalled_ && unflushed_bytes_ <= options_.unflushed_bytes_max &&
                          PlaceFor(payload_bytes, AppendPurpose::kWrite) != Place::kNone;
    return has_room ? absl::OkStatus() : WouldBlockError();
  }
  for (;;) {
    // What cannot be written need not be appended.
    if (is_stalled_.exchange(false)) SLIP_RETURN_IF_ERROR(Flush(Mode::kWrite).status());
    bool too_much_unflushed = false;
    bool has_reserve = false;
    bool is_torn = false;
    {
      absl::MutexLock lock(&mutex_);
      SLIP_RETURN_IF_ERROR(status_);
      too_much_unflushed = unflushed_bytes_ > options_.unflushed_bytes_max;
      if (!too_much_unflushed && PlaceFor(payload_bytes, AppendPurpose::kWrite) != Place::kNone) {
        return absl::OkStatus();
      }
      has_reserve = PlaceFor(payload_bytes, purpose) != Place::kNone;
      is_torn = torn_segment_ != nullptr;
    }
    if (too_much_unflushed) {
      SLIP_RETURN_IF_ERROR(Flush(Mode::kWrite).status());
      continue;
    }
    const absl::Status prepared =
        PrepareSegment(purpose == AppendPurpose::kWrite ? Retry::kSometimes : Retry::kNever, [&] {
          absl::MutexLock lock(&mutex_);
          return PlaceFor(payload_bytes, AppendPurpose::kWrite) != Place::kNone;
        });
    if (absl::IsResourceExhausted(prepared) && is_torn) {
      SLIP_RETURN_IF_ERROR(MendTail());
      continue;
    }
    // The reserve is for when there is nothing else.
    if (absl::IsResourceExhausted(prepared) && has_reserve) return absl::OkStatus();
    SLIP_RETURN_IF_ERROR(prepared);
  }
}

absl::StatusOr<Lsn> Log::TryAppend(absl::Span<PendingRecord> records, AppendPurpose purpose) {
  uint64_t payload_bytes = 0;
  uint64_t record_bytes = 0;  // Without the end of a transaction, which has no key.
  bool commits_stream = false;
  for (const PendingRecord& record : records) {
    payload_bytes += record.bytes();
    if (!record.key.empty()) record_bytes += record.bytes();
    commits_stream = commits_stream || IsStreamCommit(record.header);
  }
  absl::MutexLock lock(&mutex_);
  SLIP_RETURN_IF_ERROR(status_);
  LogFrame* const frame = FrameFor(payload_bytes, purpose);
  if (frame == nullptr) return Lsn{0};
  CopyInto(*frame, records);
  unflushed_bytes_ += payload_bytes;
  CountAppended(*frame->segment, record_bytes, purpose);
  if (commits_stream) frame->segment->holds_commits.store(true, std::memory_order_relaxed);
  const Lsn last_lsn = appended_lsn_.load(std::memory_order_relaxed) + records.size();
  appended_lsn_.store(last_lsn, std::memory_order_release);
  return last_lsn;
}

// Adds `records`, for which there is room, and sets their locations.
void Log::CopyInto(LogFrame& frame, absl::Span<PendingRecord> records) {
  KeyState bound = frame.segment->bound.load(std::memory_order_relaxed);
  for (PendingRecord& record : records) {
    if (bound != KeyState::kGreatestBound && IsChange(record.header))
      bound = std::max(bound, BoundOf(record.header));
    char* const target = frame.payload_end();
    record.location = {
        .segment_number = static_cast<uint32_t>(frame.segment->number),
        .offset = static_cast<uint32_t>(frame.offset + (target - frame.buffer.data()))};
    std::memcpy(target, &record.header, kRecordHeaderBytes);
    // Not memcpy: a Commit's key and value are empty views, whose pointers may be null.
    char* const value =
        std::copy(record.key.begin(), record.key.end(), target + kRecordHeaderBytes);
    std::copy(record.value.begin(), record.value.end(), value);
    frame.payload_bytes += static_cast<uint32_t>(record.bytes());
  }
  frame.segment->bound.store(bound, std::memory_order_relaxed);
  frame.record_count += static_cast<uint32_t>(records.size());
}

void Log::CountAppended(LogSegment& segment, uint64_t record_bytes, AppendPurpose purpose) {
  segment.record_bytes.fetch_add(record_bytes, std::memory_order_relaxed);
  const bool copies = purpose == AppendPurpose::kCompact;
  if (!copies) segment.holds_writes.store(true, std::memory_order_relaxed);
  (copies ? counts_.copied_bytes : counts_.appended_bytes)
      .fetch_add(record_bytes, std::memory_order_relaxed);
}

// Returns how many prepared segments writes leave alone.
size_t Log::KeptCount() const {
  if (options_.reserve_segments == 0) return 0;
  return options_.reserve_segments + used_.bytes() / (kSegmentsPerKept * options_.segment_bytes);
}

// Says where a payload of this size would go, changing nothing.
Log::Place Log::PlaceFor(uint64_t payload_bytes, AppendPurpose purpose) const {
  // Whether it may go to `segment` and end at `end` there.
  const auto if_may_leave = [&](Place place, const LogSegment& segment, uint64_t end,
                                size_t prepared_count) {
    const LeftRoom left{.segment_bytes = segment.bytes,
                        .rest_bytes = segment.bytes - end,
                        .prepared_count = prepared_count};
    return MayLeave(left, purpose, KeptCount(), options_) ? place : Place::kNone;
  };
  uint64_t next_offset = append_offset_;
  if (open_frame_ != nullptr) {
    const uint64_t used = kFrameHeaderBytes + open_frame_->payload_bytes;
    if (used + payload_bytes <= open_frame_->bytes_max) {
      const uint64_t end =
          open_frame_->offset + FrameBytes(open_frame_->payload_bytes + payload_bytes);
      return if_may_leave(Place::kOpenFrame, *append_segment_, end, prepared_.size());
    }
    next_offset = open_frame_->offset + open_frame_->bytes();
  }
  const uint64_t frame_bytes = FrameBytes(payload_bytes);
  if (append_segment_ != nullptr && next_offset + frame_bytes <= append_segment_->bytes) {
    return if_may_leave(Place::kSameSegment, *append_segment_, next_offset + frame_bytes,
                        prepared_.size());
  }
  if (prepared_.empty()) return Place::kNone;
  return if_may_leave(Place::kNextSegment, *prepared_.front(), kPageBytes + frame_bytes,
                      prepared_.size() - 1);
}

// Returns the frame that takes `payload_bytes` more, opened if need be; null if there is no room.
LogFrame* Log::FrameFor(uint64_t payload_bytes, AppendPurpose purpose) {
  const Place place = PlaceFor(payload_bytes, purpose);
  if (place == Place::kNone) return nullptr;
  if (place != Place::kOpenFrame) {
    SealOpenFrame();
    if (place == Place::kNextSegment) UseNextSegment();
    StartFrame(payload_bytes, appended_lsn_.load(std::memory_order_relaxed) + 1);
  }
  return open_frame_.get();
}

void Log::StartFrame(uint64_t payload_bytes, Lsn first_lsn) {
  const uint64_t capacity =
      std::max<uint64_t>(options_.frame_bytes_target, FrameBytes(payload_bytes));
  if (capacity == options_.frame_bytes_target && !spare_frames_.empty()) {
    open_frame_ = std::move(spare_frames_.back());
    spare_frames_.pop_back();
  } else {
    open_frame_.reset(new LogFrame{.buffer = AlignedBuffer(capacity)});
  }
  open_frame_->segment = append_segment_;
  open_frame_->offset = append_offset_;
  open_frame_->bytes_max = std::min(capacity, append_segment_->bytes - append_offset_);
  open_frame_->first_lsn = first_lsn;
  open_frame_->payload_bytes = 0;
  open_frame_->record_count = 0;
  open_frame_->is_undecided = false;
}

void Log::SealOpenFrame() {
  if (open_frame_ == nullptr) return;
  LogFrame& frame = *open_frame_;
  std::memset(frame.payload_end(), 0, frame.bytes() - kFrameHeaderBytes - frame.payload_bytes);
  append_offset_ = frame.offset + frame.bytes();
  sealed_frames_.push_back(std::move(open_frame_));
}

void Log::UseNextSegment() {
  append_segment_ = prepared_.front().get();
  append_offset_ = kPageBytes;
  torn_segment_ = nullptr;
  used_.Add(std::move(prepared_.front()));
  prepared_.pop_front();
}

absl::StatusOr<LogBytes> Log::Read(const Location& location, size_t count) const {
  SLIP_ASSIGN_OR_RETURN(StartedLogRead read, StartRead(location, count));
  if (read.bytes.has_value()) return *std::move(read.bytes);
  LogBytes bytes = read.Allocate();
  AlignedBuffer& pages = bytes.pages;
  SLIP_RETURN_IF_ERROR(read.file->Read(read.pages_begin(), pages.capacity(), pages.data()));
  return bytes;
}

absl::StatusOr<StartedLogRead> Log::StartRead(const Location& location, size_t count,
                                              const StartedLogRead* last) const {
  StartedLogRead read{.location = location, .count = count};
  const bool written = PositionOf(location.segment_number, location.offset) <
                       written_position_.load(std::memory_order_acquire);
  if (!written) {
    LogBytes& bytes = read.bytes.emplace(read.Allocate());
    if (ReadFromFrames(location, count, bytes.pages.data() + bytes.start)) return read;
    read.bytes.reset();
  }
  // If it was in no frame, it has been written meanwhile. No frame shares a page with another, so
  // these pages do not change under the read.
  if (last != nullptr && last->location.segment_number == location.segment_number)
    read.file = last->file;
  if (read.file != nullptr) return read;
  const std::shared_ptr<LogSegment> segment = used_.Find(location.segment_number);
  if (segment == nullptr) {
    return absl::NotFoundError(absl::StrFormat("segment %d was dropped", location.segment_number));
  }
  SLIP_ASSIGN_OR_RETURN(read.file, used_.Open(segment));
  return read;
}

bool Log::ReadFromFrames(const Location& location, size_t count, char* destination) const {
  absl::MutexLock lock(&mutex_);
  const auto copy_from = [&](const LogFrame& frame) {
    if (!frame.Holds(location)) return false;
    SLIP_CHECK(location.offset + count <= frame.offset + kFrameHeaderBytes + frame.payload_bytes);
    std::memcpy(destination, frame.buffer.data() + (location.offset - frame.offset), count);
    return true;
  };
  if (open_frame_ != nullptr && copy_from(*open_frame_)) return true;
  return std::any_of(sealed_frames_.begin(), sealed_frames_.end(),
                     [&](const std::unique_ptr<LogFrame>& frame) { return copy_from(*frame); });
}

bool Log::HasPreparedEnough() const {
  absl::MutexLock lock(&mutex_);
  return prepared_.size() > KeptCount();
}

// Prepares one, unless `has_enough`.
absl::Status Log::PrepareSegment(Retry retry, absl::FunctionRef<bool()> has_enough) {
  absl::MutexLock prepare_lock(&prepare_mutex_);
  SLIP_RETURN_IF_ERROR(status());
  if (has_enough()) return absl::OkStatus();  // By another thread, while this one waited.
  const bool may_retry = retry == Retry::kNow || (retry == Retry::kSometimes &&
                                                  ++no_space_call_count_ % kCallsPerRetry == 0);
  if (!no_space_.ok() && !may_retry) return no_space_;
  // A try that must fail would take the last bytes from the small files for a moment.
  if (const uint64_t free_bytes = no_space_.ok() ? 0 : fs_->FreeBytes(directory_);
      free_bytes != 0 && free_bytes < FirstSegmentBytes(options_)) {
    return no_space_;
  }
  SLIP_RETURN_IF_ERROR(CheckHeadroom());
  absl::StatusOr<std::unique_ptr<LogSegment>> segment = MakeSegment(NextSegmentBytes());
  // Too short is better than none: without one, compaction could free no space.
  const bool has_none = IsDiskFull(segment.status()) && room().prepared_bytes == 0;
  if (has_none) segment = MakeSegment(FirstSegmentBytes(options_));
  SLIP_RETURN_IF_ERROR(segment.status());
  NoteSpace(absl::OkStatus());
  absl::MutexLock lock(&mutex_);
  prepared_.push_back(*std::move(segment));
  return absl::OkStatus();
}

// RESOURCE_EXHAUSTED, which is noted, if a segment beyond the reserve would take of the headroom.
absl::Status Log::CheckHeadroom() {
  const uint64_t headroom_bytes = headroom_bytes_;
  {
    absl::MutexLock lock(&mutex_);
    if (headroom_bytes == 0 || KeptCount() == 0 || prepared_.size() < KeptCount())
      return absl::OkStatus();
  }
  const uint64_t free_bytes = fs_->FreeBytes(directory_);
  // Not every file system knows, and a full one refuses by itself.
  if (free_bytes == 0 || free_bytes >= NextSegmentBytes() + headroom_bytes) return absl::OkStatus();
  NoteSpace(base::WithReason(
      absl::ResourceExhaustedError(absl::StrFormat(
          "no space for a segment of %d bytes; writes go on when there is: of the %d bytes that "
          "are free, %d are kept to collect deleted and expired keys",
          NextSegmentBytes(), free_bytes, std::min(headroom_bytes, free_bytes))),
      base::kReasonDiskFull));
  return no_space_;
}

// Creates the next segment. RESOURCE_EXHAUSTED, which is noted, if there is no space for it.
absl::StatusOr<std::unique_ptr<LogSegment>> Log::MakeSegment(uint64_t bytes) {
  // Before a file is made in a directory that has taken the place of the log's.
  SLIP_RETURN_IF_ERROR(CheckDirectory());
  if (next_segment_number_ > kSegmentNumberMax) {
    return absl::ResourceExhaustedError(absl::StrFormat(
        "segment number %d, more than %d: a new directory, filled by its peers, starts at 1",
        next_segment_number_, kSegmentNumberMax));
  }
  auto segment = std::make_unique<LogSegment>();
  segment->number = next_segment_number_;
  segment->bytes = bytes;
  segment->is_reserved = bytes == options_.segment_bytes && reserve_policy_.Wants(counts_);
  const auto create = [&] {
    return CreateSegment(fs_, directory_, segment->number, segment->bytes,
                         segment->is_reserved ? ZeroWrites::kNone : options_.zero_writes);
  };
  absl::StatusOr<std::unique_ptr<File>> file = create();
  if (IsShortOfDescriptors(file.status()) && used_.GiveUpDescriptors()) file = create();
  if (absl::IsUnimplemented(file.status()) && std::exchange(segment->is_reserved, false)) {
    reserve_policy_.OnRefused();
    file = create();
  }
  if (IsShortOfDescriptors(file.status())) return file.status();
  if (IsDiskFull(file.status())) {
    NoteSpace(
        base::WithReason(absl::ResourceExhaustedError(absl::StrFormat(
                             "no space for a segment of %d bytes; writes go on when there is: %s",
                             segment->bytes, std::string(file.status().message()))),
                         base::kReasonDiskFull));
    return no_space_;
  }
  if (!file.ok()) return Fail(file.status());
  segment->file = *std::move(file);
  ++next_segment_number_;
  return segment;
}

// Notes why there is no space for another segment, or (OK) that there may be some.
void Log::NoteSpace(absl::Status no_space) {
  no_space_ = std::move(no_space);
  is_out_of_space_.store(!no_space_.ok(), std::memory_order_relaxed);
}

absl::Status Log::Fail(const absl::Status& cause) {
  absl::MutexLock lock(&mutex_);
  if (status_.ok()) {
    status_ = base::WithReason(
        absl::UnavailableError(absl::StrCat("storage stopped; start it anew: ", cause.message())),
        base::kReasonEngineFailed);
  }
  return status_;
}

absl::Status Log::CheckDirectory() {
  if (options_.directory_lock == nullptr) return status();
  const absl::Status checked = options_.directory_lock->Check();
  return checked.ok() ? status() : Fail(checked);
}

absl::Status Log::status() const {
  absl::MutexLock lock(&mutex_);
  return status_;
}

Location Log::append_position() const {
  absl::MutexLock lock(&mutex_);
  if (append_segment_ == nullptr) {
    // Nothing was appended in this life: this is the end of what was recovered.
    const uint64_t position = written_position_.load(std::memory_order_relaxed);
    return {.segment_number = static_cast<uint32_t>(position >> 32),
            .offset = static_cast<uint32_t>(position)};
  }
  const uint64_t offset =
      open_frame_ == nullptr ? append_offset_
                             : open_frame_->offset + kFrameHeaderBytes + open_frame_->payload_bytes;
  return {.segment_number = static_cast<uint32_t>(append_segment_->number),
          .offset = static_cast<uint32_t>(offset)};
}

bool Log::IsDurable(const Location& location) const {
  return PositionOf(location.segment_number, location.offset) <
         durable_position_.load(std::memory_order_acquire);
}

LogStats Log::stats() const {
  LogStats stats{.frame_count = counts_.frames.load(std::memory_order_relaxed),
                 .sync_count = counts_.syncs.load(std::memory_order_relaxed),
                 .appended_bytes = counts_.appended_bytes.load(std::memory_order_relaxed),
                 .copied_bytes = counts_.copied_bytes.load(std::memory_order_relaxed)};
  absl::MutexLock lock(&mutex_);
  for (const std::unique_ptr<LogSegment>& segment : prepared_) stats.log_bytes += segment->bytes;
  stats.segment_count = used_.count() + prepared_.size();
  stats.log_bytes += used_.bytes();
  stats.io_path = prepared_.empty() ? used_.io_path() : prepared_.back()->file->io_path();
  return stats;
}

}  // namespace slipstream::storage
