#include "storage/snapshot/snapshot_copy.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "storage/format/frame.h"
#include "storage/format/identity.h"
#include "storage/format/segment.h"
#include "storage/io/aligned_buffer.h"
#include "storage/recovery_report.h"
#include "storage/snapshot/earlier_segments.h"
#include "storage/snapshot/own_files.h"
#include "storage/snapshot/partial_snapshot.h"

namespace slipstream::storage {
namespace {

// Of one write.
constexpr size_t kWriteBytes = 1 << 20;

// What was taken of an earlier file.
struct Reuse {
  std::string path;
  uint64_t bytes = 0;
};

// One run of CopySnapshot. Segments are completed in ascending order, and each is synced before the
// next is begun: so each but the last in the directory is whole, or shorter than it must be.
class Copy {
 public:
  Copy(FileSystem* fs, const SnapshotPlan& plan, absl::string_view path,
       const SnapshotCopyOptions& options, SegmentSender& sender, SnapshotCopyProgress& progress)
      : fs_(fs),
        plan_(plan),
        path_(path),
        options_(options),
        sender_(sender),
        progress_(progress) {}

  absl::StatusOr<CopiedSnapshot> Run(EntryHasher& hasher) && {
    SLIP_ASSIGN_OR_RETURN(const EarlierSegments earlier, Prepare());
    for (const PlannedSegment& segment : plan_.segments) {
      SLIP_RETURN_IF_ERROR(CheckNotStopped(options_.read));
      const auto found = earlier.find(segment.number);
      SLIP_RETURN_IF_ERROR(found == earlier.end() ? Fetch(segment) : Take(segment, found->second));
    }
    SLIP_ASSIGN_OR_RETURN(copied_.file, Verify(hasher));
    for (const auto& [number, reuse] : reused_) copied_.reused_bytes += reuse.bytes;
    return std::move(copied_);
  }

 private:
  std::string PathOf(uint64_t number) const { return JoinPath(path_, SegmentFileName(number)); }

  // Leaves the small files of the plan in the directory, and those segments that are of use.
  absl::StatusOr<EarlierSegments> Prepare() {
    SLIP_ASSIGN_OR_RETURN(const Identity identity, CheckSnapshotPlan(plan_));
    SLIP_RETURN_IF_ERROR(fs_->CreateDirectory(path_));
    std::vector<std::string> directories = options_.earlier;
    directories.insert(directories.begin(), path_);
    EarlierSegments earlier = FindEarlierSegments(fs_, plan_, identity, directories);
    SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, fs_->ListDirectory(path_));
    for (const std::string& name : names) {
      if (!IsOwnFileName(name)) continue;
      const std::string path = JoinPath(path_, name);
      const auto found = earlier.find(ParseSegmentFileName(name).value_or(0));
      const bool is_of_use = found != earlier.end() && found->second.path == path;
      if (!is_of_use && name != kIdentityFileName) SLIP_RETURN_IF_ERROR(fs_->Remove(path));
    }
    // The identity says of which life the segments beside it are.
    SLIP_RETURN_IF_ERROR(fs_->SyncDirectory(path_));
    SLIP_RETURN_IF_ERROR(WritePlannedFiles(fs_, path_, plan_));
    uint64_t missing_bytes = 0;
    for (const PlannedSegment& segment : plan_.segments) {
      const auto found = earlier.find(segment.number);
      if (found == earlier.end() || !found->second.is_whole) missing_bytes += segment.used_bytes;
    }
    progress_.missing_bytes = missing_bytes;
    return earlier;
  }

  absl::Status Fetch(const PlannedSegment& segment) {
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                          fs_->OpenDirect(PathOf(segment.number), OpenMode::kCreate));
    return Complete(segment, *file, 0);
  }

  absl::Status Take(const PlannedSegment& segment, const EarlierSegment& earlier) {
    if (!earlier.is_whole) return TakeStart(segment, earlier.path);
    const std::string path = PathOf(segment.number);
    const absl::Status linked =
        earlier.path == path ? absl::OkStatus() : fs_->Link(earlier.path, path);
    if (linked.ok()) reused_[segment.number] = {.path = earlier.path, .bytes = segment.used_bytes};
    // Removed since, or on a file system without links.
    if (!absl::IsNotFound(linked) && !absl::IsFailedPrecondition(linked)) return linked;
    progress_.missing_bytes += segment.used_bytes;
    return TakeStart(segment, earlier.path);
  }

  // Takes the sound frames of the file `from`, and fetches the rest.
  absl::Status TakeStart(const PlannedSegment& segment, const std::string& from) {
    const std::string path = PathOf(segment.number);
    absl::optional<AlignedBuffer> buffer;
    const absl::StatusOr<absl::string_view> bytes = Read(from, segment.used_bytes, buffer);
    // Without a readable file all is fetched.
    if (absl::IsUnavailable(bytes.status()) && from != path) copied_.damaged_paths.push_back(from);
    const absl::string_view start = SoundStartOf(bytes.value_or(""));
    if (!start.empty()) reused_[segment.number] = {.path = from, .bytes = start.size()};
    progress_.missing_bytes -= start.size();
    if (from == path) {
      SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                            fs_->OpenDirect(path, OpenMode::kReadWrite));
      SLIP_ASSIGN_OR_RETURN(const uint64_t link_count, file->LinkCount());
      // A file with a second name belongs to an earlier snapshot too, and is never written.
      if (link_count == 1) return Complete(segment, *file, start.size());
      SLIP_RETURN_IF_ERROR(fs_->Remove(path));
    }
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                          fs_->OpenDirect(path, OpenMode::kCreate));
    if (!start.empty()) SLIP_RETURN_IF_ERROR(file->Write(0, start));
    return Complete(segment, *file, start.size());
  }

  // Returns the whole pages at the start of a file, `bytes_max` at most.
  absl::StatusOr<absl::string_view> Read(const std::string& path, uint64_t bytes_max,
                                         absl::optional<AlignedBuffer>& buffer) const {
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, fs_->OpenDirect(path, OpenMode::kRead));
    SLIP_ASSIGN_OR_RETURN(const uint64_t file_bytes, file->Size());
    const uint64_t bytes = std::min(bytes_max, file_bytes / kPageBytes * kPageBytes);
    if (bytes == 0) return absl::string_view();
    buffer.emplace(bytes);
    SLIP_RETURN_IF_ERROR(file->Read(0, bytes, buffer->data()));
    return buffer->view();
  }

  // Has the sender fill `file` from `offset` on.
  absl::Status Complete(const PlannedSegment& segment, File& file, uint64_t offset) {
    size_t held_bytes = 0;  // In `buffer_`; they belong at `offset`.
    const auto take = [&](absl::string_view bytes) -> absl::Status {
      progress_.moved_bytes += bytes.size();
      progress_.missing_bytes -= bytes.size();
      while (!bytes.empty()) {
        const size_t count = bytes.copy(buffer_.data() + held_bytes, kWriteBytes - held_bytes);
        bytes.remove_prefix(count);
        held_bytes += count;
        if (held_bytes < kWriteBytes && offset + held_bytes < segment.used_bytes) break;
        SLIP_RETURN_IF_ERROR(file.Write(offset, {buffer_.data(), held_bytes}));
        offset += std::exchange(held_bytes, 0);
      }
      return CheckNotStopped(options_.read);
    };
    if (offset < segment.used_bytes) SLIP_RETURN_IF_ERROR(sender_.Send(segment, offset, take));
    return EndSegment(file, segment.used_bytes, segment.file_bytes);
  }

  // Reads the files. While something is wrong that may come of an earlier file, it fetches anew:
  // first the reused segments in which damage was found, then all that were reused.
  absl::StatusOr<SnapshotFile> Verify(EntryHasher& hasher) {
    for (bool is_first = true;; is_first = false) {
      SLIP_RETURN_IF_ERROR(fs_->SyncDirectory(path_));
      const absl::StatusOr<SnapshotContent> content =
          ReadSnapshot(fs_, path_, options_.read, hasher);
      absl::StatusOr<SnapshotFile> file =
          content.ok() ? DescribeSnapshot(fs_, path_, plan_, *content, options_.new_damage)
                       : content.status();
      std::set<uint64_t> suspects;
      if (content.ok()) {
        // Also damage that costs no record: it would be handed on to every later snapshot.
        for (const DamagedRange& range : content->damaged) {
          if (reused_.contains(range.segment_number)) suspects.insert(range.segment_number);
        }
      } else {
        hasher.Finish();  // It may hold a part of the entries.
      }
      const bool is_bad = absl::IsDataLoss(file.status()) || absl::IsUnavailable(file.status());
      if (reused_.empty() || (!is_bad && suspects.empty())) return file;
      const bool suspects_all = suspects.empty() || !is_first;
      for (const PlannedSegment& segment : plan_.segments) {
        const auto reuse = reused_.find(segment.number);
        if (reuse == reused_.end() || !(suspects_all || suspects.contains(reuse->first))) continue;
        SLIP_RETURN_IF_ERROR(FetchAnew(segment, reuse->second));
        reused_.erase(reuse);
      }
    }
  }

  // Replaces a segment by the node's. Comparing the two tells whether the earlier file is to blame.
  absl::Status FetchAnew(const PlannedSegment& segment, const Reuse& reuse) {
    const std::string path = PathOf(segment.number);
    SLIP_RETURN_IF_ERROR(fs_->Remove(path));
    progress_.missing_bytes += segment.used_bytes;
    SLIP_RETURN_IF_ERROR(Fetch(segment));
    absl::optional<AlignedBuffer> fetched_buffer;
    absl::optional<AlignedBuffer> earlier_buffer;
    SLIP_ASSIGN_OR_RETURN(const absl::string_view fetched, Read(path, reuse.bytes, fetched_buffer));
    const absl::StatusOr<absl::string_view> earlier = Read(reuse.path, reuse.bytes, earlier_buffer);
    // If the node's own file is the worse one, the earlier one is all the more precious.
    const bool is_to_blame =
        !earlier.ok() ||
        (*earlier != fetched && SoundStartOf(*earlier).size() <= SoundStartOf(fetched).size());
    if (is_to_blame) copied_.damaged_paths.push_back(reuse.path);
    return absl::OkStatus();
  }

  FileSystem* const fs_;
  const SnapshotPlan& plan_;
  const std::string path_;
  const SnapshotCopyOptions& options_;
  SegmentSender& sender_;
  SnapshotCopyProgress& progress_;
  AlignedBuffer buffer_{kWriteBytes};
  std::map<uint64_t, Reuse> reused_;  // By the segments' numbers.
  CopiedSnapshot copied_;
};

}  // namespace

absl::StatusOr<CopiedSnapshot> CopySnapshot(FileSystem* fs, const SnapshotPlan& plan,
                                            absl::string_view path,
                                            const SnapshotCopyOptions& options,
                                            SegmentSender& sender, EntryHasher& hasher,
                                            SnapshotCopyProgress& progress) {
  return Copy(fs, plan, path, options, sender, progress).Run(hasher);
}

}  // namespace slipstream::storage
