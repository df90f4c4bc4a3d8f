// Log's segments: ending and dropping them.

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/status_macros.h"
#include "storage/format/frame.h"
#include "storage/format/segment.h"
#include "storage/log/log.h"

namespace slipstream::storage {

std::shared_ptr<const File> Log::FindFile(uint64_t segment_number) const {
  std::shared_ptr<LogSegment> segment = used_.Find(segment_number);
  return segment == nullptr ? nullptr : used_.OpenedWhenRead(std::move(segment));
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
  if (!UsedSegments::IsAlone(dropped)) SLIP_RETURN_IF_ERROR(used_.KeepOpen(dropped));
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

}  // namespace slipstream::storage
