// Log's segments: ending and dropping them.

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/status_macros.h"
#include "storage/ceilings.h"
#include "storage/format/frame.h"
#include "storage/format/segment.h"
#include "storage/log/log.h"

namespace slipstream::storage {
namespace {

// In doubt it is.
bool IsInASnapshot(const File& file) { return file.LinkCount().value_or(0) != 1; }

}  // namespace

std::shared_ptr<const File> Log::FindFile(uint64_t segment_number) const {
  return used_.Find(segment_number) == nullptr ? nullptr : used_.WhileUsed(segment_number);
}

absl::optional<SealedSegment> Log::OpenSegment() const {
  const Location end = append_position();
  const std::shared_ptr<LogSegment> segment = used_.Find(end.segment_number);
  if (segment == nullptr) return absl::nullopt;
  SealedSegment open = Describe(*segment);
  open.bytes = end.offset;
  return open;
}

LogRoom Log::room() const {
  LogRoom room;
  absl::MutexLock lock(&mutex_);
  for (const std::unique_ptr<LogSegment>& segment : prepared_) {
    room.prepared_bytes += segment->bytes - kPageBytes;
  }
  if (append_segment_ != nullptr) {
    const uint64_t end =
        open_frame_ == nullptr ? append_offset_ : open_frame_->offset + open_frame_->bytes();
    room.rest_bytes = append_segment_->bytes - end;
  }
  return room;
}

absl::Status Log::StartNextSegment(uint64_t payload_bytes) {
  absl::MutexLock prepare_lock(&prepare_mutex_);
  SLIP_RETURN_IF_ERROR(status());
  std::unique_ptr<LogSegment> made;
  if (room().prepared_bytes == 0) {
    // With its header page and an empty frame.
    const uint64_t bytes = 2 * kPageBytes + FrameBytes(payload_bytes);
    SLIP_ASSIGN_OR_RETURN(made, MakeSegment(std::min(bytes, options_.segment_bytes)));
  }
  absl::MutexLock flush_lock(&flush_mutex_);
  {
    absl::MutexLock lock(&mutex_);
    if (made != nullptr) prepared_.push_back(std::move(made));
    if (prepared_.empty()) return absl::OkStatus();  // Others have started it.
    SealOpenFrame();
    UseNextSegment();
    // At once: a segment that no frame is for would be passed over, should there be no space now.
    SLIP_CHECK(FrameFor(0, AppendPurpose::kCompact) != nullptr);
  }
  SLIP_RETURN_IF_ERROR(FlushAll());
  {
    absl::MutexLock lock(&mutex_);
    // Whatever is written there puts it into use.
    const bool is_used = next_.segment == append_segment_ || !sealed_frames_.empty() ||
                         open_frame_ == nullptr || open_frame_->record_count != 0;
    if (is_used) return absl::OkStatus();
  }
  return WriteEmptyFrame();
}

// Lets the log go on in the segment where a crash tore it: what it left behind the log's end, which
// counts for nothing, becomes zeros. For when there is no space for another segment.
absl::Status Log::MendTail() {
  absl::MutexLock flush_lock(&flush_mutex_);
  LogSegment* const torn = [this] {
    absl::MutexLock lock(&mutex_);
    return torn_segment_;
  }();
  if (torn == nullptr) return absl::OkStatus();
  const absl::Status mended = WriteZeros(torn->file.get(), next_.offset, torn->bytes);
  // Some file systems need space to overwrite: then the log needs another one.
  if (!mended.ok() && !absl::IsResourceExhausted(mended)) return Fail(mended);
  absl::MutexLock lock(&mutex_);
  if (mended.ok() && torn_segment_ != nullptr) {
    next_.segment = append_segment_ = torn;
    append_offset_ = next_.offset;
  }
  torn_segment_ = nullptr;
  return absl::OkStatus();
}

absl::Status Log::DropSegment(uint64_t segment_number) {
  const std::shared_ptr<LogSegment> dropped = used_.Take(segment_number);
  if (!UsedSegments::IsAlone(dropped)) {
    SLIP_RETURN_IF_ERROR(used_.KeepOpen(dropped));
  } else if (is_out_of_space()) {
    SLIP_ASSIGN_OR_RETURN(const bool is_kept, KeepAsReserve(*dropped));
    if (is_kept) return absl::OkStatus();
  }
  const absl::Status removed = fs_->Remove(JoinPath(directory_, SegmentFileName(segment_number)));
  // Whoever removed it before did no harm.
  if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  // Whoever prepares a segment holds the lock for long. If it has just missed this space, its
  // next try finds it.
  if (!is_out_of_space()) return absl::OkStatus();
  absl::MutexLock prepare_lock(&prepare_mutex_);
  NoteSpace(absl::OkStatus());
  return absl::OkStatus();
}

// Makes the file of `dropped` the next segment if compaction has used the last prepared one. Space
// that is given back may go to the program that has filled the disk. Returns whether it did.
absl::StatusOr<bool> Log::KeepAsReserve(const LogSegment& dropped) {
  absl::MutexLock prepare_lock(&prepare_mutex_);
  if (options_.reserve_segments == 0 || room().prepared_bytes != 0) return false;
  const bool may_get_longer = dropped.bytes < NextSegmentBytes() &&
                              dropped.bytes + fs_->FreeBytes(directory_) >= NextSegmentBytes();
  if (may_get_longer || dropped.bytes < FirstSegmentBytes(options_)) return false;
  if (dropped.damaged || next_segment_number_ > kSegmentNumberMax) return false;
  SLIP_RETURN_IF_ERROR(CheckDirectory());

  // Under its old name the file is a leftover, whatever a crash leaves in it. If it cannot be
  // cleared or renamed, as on a file system that copies on write, it is removed like any other.
  const std::string old_path = JoinPath(directory_, SegmentFileName(dropped.number));
  const std::string path = JoinPath(directory_, SegmentFileName(next_segment_number_));
  absl::StatusOr<std::unique_ptr<File>> file = fs_->OpenDirect(old_path, OpenMode::kReadWrite);
  if (!file.ok() || IsInASnapshot(**file)) return false;
  if (!WriteZeros(file->get(), 0, dropped.bytes, options_.zero_writes).ok()) return false;
  if (!fs_->Rename(old_path, path).ok()) return false;
  if (const absl::Status synced = fs_->SyncDirectory(directory_); !synced.ok()) {
    // Its number will be given again.
    fs_->Remove(path).IgnoreError();
    return absl::IsResourceExhausted(synced) ? synced : Fail(synced);
  }

  auto segment = std::make_unique<LogSegment>();
  segment->number = next_segment_number_++;
  segment->bytes = dropped.bytes;
  segment->file = *std::move(file);
  NoteSpace(absl::OkStatus());
  absl::MutexLock lock(&mutex_);
  prepared_.push_back(std::move(segment));
  return true;
}

}  // namespace slipstream::storage
