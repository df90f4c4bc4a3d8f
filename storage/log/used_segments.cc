#include "storage/log/used_segments.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/check.h"
#include "base/status_macros.h"
#include "storage/io/disk_full.h"

namespace slipstream::storage {
namespace {

// However short of descriptors the process is.
constexpr size_t kOpenFilesMin = 4;

absl::Status OnlyRead() { return absl::FailedPreconditionError("a full segment is only read"); }

// The file of a segment, opened whenever it is read.
class FileOpenedWhenRead : public File {
 public:
  using Opener = std::function<absl::StatusOr<std::shared_ptr<File>>()>;

  explicit FileOpenedWhenRead(Opener open) : open_(std::move(open)) {}

  absl::Status Read(uint64_t offset, size_t count, char* destination) const override {
    SLIP_ASSIGN_OR_RETURN(const std::shared_ptr<File> file, open_());
    return file->Read(offset, count, destination);
  }
  absl::StatusOr<uint64_t> Size() const override {
    SLIP_ASSIGN_OR_RETURN(const std::shared_ptr<File> file, open_());
    return file->Size();
  }
  absl::StatusOr<uint64_t> LinkCount() const override {
    SLIP_ASSIGN_OR_RETURN(const std::shared_ptr<File> file, open_());
    return file->LinkCount();
  }
  absl::Status Write(uint64_t, absl::string_view) override { return OnlyRead(); }
  absl::Status WriteDurably(uint64_t, absl::string_view) override { return OnlyRead(); }
  absl::Status SyncData() override { return OnlyRead(); }
  IoPath io_path() const override { return {.why_buffered = "not known before it is open"}; }

 private:
  const Opener open_;
};

// Returns the file if it is open, be it only for another reader's sake; else null.
std::shared_ptr<File> IfOpen(LogSegment& segment) {
  if (segment.file == nullptr) return segment.last_file.lock();
  if (!segment.was_read.load(std::memory_order_relaxed)) {
    segment.was_read.store(true, std::memory_order_relaxed);
  }
  return segment.file;
}

}  // namespace

UsedSegments::UsedSegments(FileSystem* fs, absl::string_view directory,
                           const UsedSegmentsOptions& options)
    : fs_(fs),
      directory_(directory),
      sealed_below_(options.sealed_below),
      open_files_max_(options.open_files_max) {}

void UsedSegments::Add(std::shared_ptr<LogSegment> segment) {
  bytes_ += segment->bytes;
  absl::MutexLock lock(&mutex_);
  segments_.push_back(std::move(segment));
}

void UsedSegments::NoteActivated(LogSegment& segment, const SegmentHeader& header) {
  std::vector<std::shared_ptr<File>> closed;  // When the lock is let go.
  absl::MutexLock lock(&mutex_);
  segment.incarnation = header.incarnation;
  segment.previous = {.number = header.previous_segment_number,
                      .incarnation = header.previous_incarnation,
                      .end_offset = header.previous_end_offset,
                      .last_lsn = header.previous_last_lsn};
  sealed_below_ = header.segment_number;
  const auto before = Locate(header.previous_segment_number);
  if (before == segments_.end()) return;
  (*before)->end_offset = header.previous_end_offset;
  (*before)->last_lsn = header.previous_last_lsn;
  (*before)->last_file = (*before)->file;
  open_numbers_.push_back((*before)->number);
  closed = CloseSome(open_files_max_);
}

std::shared_ptr<LogSegment> UsedSegments::Take(uint64_t number) {
  absl::MutexLock lock(&mutex_);
  SLIP_CHECK(number < sealed_below_);
  const auto found = Locate(number);
  SLIP_CHECK(found != segments_.end());
  std::shared_ptr<LogSegment> taken = *found;
  segments_.erase(found);
  bytes_ -= taken->bytes;
  return taken;
}

// Returns the place of segment `number`, or their end.
UsedSegments::Segments::const_iterator UsedSegments::Locate(uint64_t number) const {
  const auto found = std::lower_bound(segments_.begin(), segments_.end(), number,
                                      [](const std::shared_ptr<LogSegment>& segment,
                                         uint64_t wanted) { return segment->number < wanted; });
  if (found == segments_.end() || (*found)->number != number) return segments_.end();
  return found;
}

std::shared_ptr<LogSegment> UsedSegments::Find(uint64_t number) const {
  absl::ReaderMutexLock lock(&mutex_);
  const auto found = Locate(number);
  return found == segments_.end() ? nullptr : *found;
}

std::vector<std::shared_ptr<LogSegment>> UsedSegments::List() const {
  absl::ReaderMutexLock lock(&mutex_);
  return {segments_.begin(), segments_.end()};
}

size_t UsedSegments::count() const {
  absl::ReaderMutexLock lock(&mutex_);
  return segments_.size();
}

absl::optional<IoPath> UsedSegments::io_path() const {
  absl::ReaderMutexLock lock(&mutex_);
  if (segments_.empty()) return absl::nullopt;
  return segments_.back()->file->io_path();
}

std::vector<SealedSegment> UsedSegments::ListSealed() const {
  std::vector<SealedSegment> sealed;
  absl::ReaderMutexLock lock(&mutex_);
  for (const std::shared_ptr<LogSegment>& segment : segments_) {
    if (segment->number >= sealed_below_) break;
    sealed.push_back(Describe(*segment));
  }
  return sealed;
}

absl::StatusOr<std::shared_ptr<File>> UsedSegments::Open(
    const std::shared_ptr<LogSegment>& segment) const {
  {
    absl::ReaderMutexLock lock(&mutex_);
    if (std::shared_ptr<File> open = IfOpen(*segment)) return open;
  }
  const std::string path = JoinPath(directory_, SegmentFileName(segment->number));
  absl::StatusOr<std::unique_ptr<File>> opened = fs_->OpenDirect(path, OpenMode::kRead);
  if (IsShortOfDescriptors(opened.status()) && GiveUpDescriptors()) {
    opened = fs_->OpenDirect(path, OpenMode::kRead);
  }
  std::vector<std::shared_ptr<File>> closed;  // When the lock is let go.
  absl::MutexLock lock(&mutex_);
  // Another reader was faster. Or the name is gone: then the file was kept open before.
  if (std::shared_ptr<File> open = IfOpen(*segment)) return open;
  SLIP_RETURN_IF_ERROR(opened.status());
  std::shared_ptr<File> file = *std::move(opened);
  segment->file = file;
  segment->last_file = file;
  open_numbers_.push_back(segment->number);
  closed = CloseSome(open_files_max_);
  return file;
}

std::shared_ptr<const File> UsedSegments::OpenedWhenRead(
    std::shared_ptr<LogSegment> segment) const {
  return std::make_shared<FileOpenedWhenRead>(
      [this, segment = std::move(segment)] { return Open(segment); });
}

std::shared_ptr<const File> UsedSegments::WhileUsed(uint64_t number) const {
  return std::make_shared<FileOpenedWhenRead>(
      [this, number]() -> absl::StatusOr<std::shared_ptr<File>> {
        const std::shared_ptr<LogSegment> segment = Find(number);
        if (segment == nullptr) return absl::CancelledError("the segment was dropped");
        return Open(segment);
      });
}

bool UsedSegments::IsAlone(const std::shared_ptr<LogSegment>& segment) {
  if (segment.use_count() != 1) return false;
  return segment->file == nullptr ? segment->last_file.expired() : segment->file.use_count() == 1;
}

absl::Status UsedSegments::KeepOpen(const std::shared_ptr<LogSegment>& segment) const {
  SLIP_ASSIGN_OR_RETURN(std::shared_ptr<File> file, Open(segment));
  absl::MutexLock lock(&mutex_);
  segment->file = std::move(file);
  return absl::OkStatus();
}

// Takes files from full segments until no more than `count_max` are open, first those that were not
// read lately (CLOCK); returns them, to be closed without the lock.
std::vector<std::shared_ptr<File>> UsedSegments::CloseSome(size_t count_max) const {
  std::vector<std::shared_ptr<File>> closed;
  for (size_t turn = 2 * open_numbers_.size(); turn > 0 && open_numbers_.size() > count_max;
       --turn) {
    const uint64_t number = open_numbers_.front();
    open_numbers_.pop_front();
    const auto found = Locate(number);
    if (found == segments_.end()) continue;  // Taken out.
    if ((*found)->was_read.exchange(false, std::memory_order_relaxed)) {
      open_numbers_.push_back(number);
    } else {
      closed.push_back(std::move((*found)->file));
    }
  }
  return closed;
}

bool UsedSegments::GiveUpDescriptors() const {
  std::vector<std::shared_ptr<File>> closed;
  absl::MutexLock lock(&mutex_);
  const size_t kept_count = open_numbers_.size() / 2;
  open_files_max_ = std::max(kOpenFilesMin, kept_count);
  closed = CloseSome(kept_count);
  return !closed.empty();
}

}  // namespace slipstream::storage
