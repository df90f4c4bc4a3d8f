#include "storage/snapshot/snapshot.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/digest.h"
#include "base/status_macros.h"
#include "storage/background/found_damage.h"
#include "storage/format/segment.h"
#include "storage/io/aligned_buffer.h"
#include "storage/log/log_segment.h"
#include "storage/recovery_report.h"
#include "storage/snapshot/partial_snapshot.h"
#include "storage/snapshot/snapshot_plan.h"

namespace slipstream::storage {
namespace {

constexpr size_t kCopyBytes = 1 << 20;

absl::Status CopySegment(FileSystem* fs, const CutSegment& segment,
                         const SnapshotReadOptions& options, const std::string& path) {
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<File> copy, fs->Open(path, OpenMode::kCreate));
  AlignedBuffer buffer(kCopyBytes);
  for (uint64_t offset = 0; offset < segment.end_offset;) {
    SLIP_RETURN_IF_ERROR(CheckNotStopped(options));
    const uint64_t count = std::min<uint64_t>(kCopyBytes, segment.end_offset - offset);
    SLIP_RETURN_IF_ERROR(segment.file->Read(offset, count, buffer.data()));
    SLIP_RETURN_IF_ERROR(copy->Write(offset, {buffer.data(), count}));
    offset += count;
  }
  return EndSegment(*copy, segment.end_offset, segment.bytes);
}

absl::Status TakeSegment(FileSystem* fs, const std::string& directory, const CutSegment& segment,
                         const SnapshotReadOptions& options, const std::string& path) {
  if (!segment.is_open) {
    const std::string from = JoinPath(directory, SegmentFileName(segment.number));
    absl::Status linked = fs->Link(from, path);
    // Dropped since, or on another file system: there is the open file.
    if (!absl::IsNotFound(linked) && !absl::IsFailedPrecondition(linked)) return linked;
  }
  return CopySegment(fs, segment, options, path);
}

// Writes all files but the one that says what they are.
absl::Status WriteFiles(FileSystem* fs, const SnapshotSource& source, const SnapshotPlan& plan,
                        const SnapshotReadOptions& options, const std::string& path) {
  SLIP_RETURN_IF_ERROR(WritePlannedFiles(fs, path, plan));
  for (const PlannedSegment& segment : plan.segments) {
    SLIP_RETURN_IF_ERROR(CheckNotStopped(options));
    SLIP_RETURN_IF_ERROR(TakeSegment(fs, source.directory, *FindSegment(source, segment.number),
                                     options, JoinPath(path, SegmentFileName(segment.number))));
  }
  return fs->SyncDirectory(path);
}

// Tells the node's owner what is damaged, not just whoever asked for the snapshot.
void TellOfDamage(const SnapshotSource& source, const SnapshotContent& content) {
  if (source.found_damage == nullptr) return;
  for (const DamagedRange& range : content.damaged) {
    source.found_damage->Note({.segment_number = static_cast<uint32_t>(range.segment_number),
                               .offset = static_cast<uint32_t>(range.first_offset)},
                              range.cause, nullptr);
  }
}

// Gives the snapshot in `partial_path` its name, unless one with its root is there.
absl::StatusOr<SavedSnapshot> Finish(FileSystem* fs, absl::string_view directory,
                                     const std::string& partial_path, SnapshotFile file) {
  SavedSnapshot saved{.path = JoinPath(directory, SnapshotDirectoryName(file.header.root))};
  const absl::Status listed = fs->ListDirectory(saved.path).status();
  if (absl::IsNotFound(listed)) {
    SLIP_RETURN_IF_ERROR(NameSnapshot(fs, partial_path, file, saved.path));
    saved.file = std::move(file);
    return saved;
  }
  SLIP_RETURN_IF_ERROR(listed);
  absl::StatusOr<SnapshotFile> there = ReadSnapshotFile(fs, saved.path);
  if (!there.ok() || there->header.root != file.header.root) {
    return absl::AlreadyExistsError(
        absl::StrCat(saved.path, " exists and is another: ",
                     there.ok() ? absl::StrCat("its root is ", base::ToHex(there->header.root))
                                : std::string(there.status().message())));
  }
  saved.file = *std::move(there);
  saved.was_there = true;
  SLIP_RETURN_IF_ERROR(RemovePartial(fs, partial_path));
  return saved;
}

absl::StatusOr<SavedSnapshot> Save(FileSystem* fs, const SnapshotSource& source,
                                   absl::string_view directory, const std::string& partial_path,
                                   const SnapshotOptions& options, EntryHasher& hasher) {
  SLIP_RETURN_IF_ERROR(fs->CreateDirectory(partial_path));
  const SnapshotPlan plan = PlanSnapshot(source, options);
  SLIP_RETURN_IF_ERROR(WriteFiles(fs, source, plan, options.read, partial_path));
  SLIP_ASSIGN_OR_RETURN(const SnapshotContent content,
                        ReadSnapshot(fs, partial_path, options.read, hasher));
  TellOfDamage(source, content);
  SLIP_ASSIGN_OR_RETURN(SnapshotFile file,
                        DescribeSnapshot(fs, partial_path, plan, content, options.new_damage));
  return Finish(fs, directory, partial_path, std::move(file));
}

}  // namespace

absl::StatusOr<SavedSnapshot> SaveSnapshot(FileSystem* fs, const SnapshotSource& source,
                                           absl::string_view directory,
                                           const SnapshotOptions& options, EntryHasher& hasher) {
  SLIP_RETURN_IF_ERROR(fs->CreateDirectory(directory));
  // The root is not known yet; this is unique, as a node saves one at a time.
  const std::string partial_path =
      JoinPath(directory, absl::StrFormat("slip-%016x-%d%s", source.identity.node_id,
                                          source.log.last_lsn, kSnapshotPartialSuffix));
  SLIP_RETURN_IF_ERROR(RemovePartial(fs, partial_path));
  absl::StatusOr<SavedSnapshot> saved = Save(fs, source, directory, partial_path, options, hasher);
  // The first error is the one to report.
  if (!saved.ok()) RemovePartial(fs, partial_path).IgnoreError();
  return saved;
}

}  // namespace slipstream::storage
