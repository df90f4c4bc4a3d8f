#include "storage/snapshot/snapshot_reader.h"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/key_id.h"
#include "base/status_macros.h"
#include "storage/format/compression.h"
#include "storage/format/floor_file.h"
#include "storage/format/identity.h"
#include "storage/format/manifest.h"
#include "storage/format/segment.h"
#include "storage/io/read_only_file_system.h"
#include "storage/location.h"
#include "storage/log/log_recovery.h"
#include "storage/memory/chunk_arena.h"
#include "storage/memory/keydir.h"
#include "storage/memory/keydir_shard.h"
#include "storage/snapshot/own_files.h"

namespace slipstream::storage {
namespace {

absl::Status Damaged(absl::string_view what) {
  return base::WithReason(absl::DataLossError(what), base::kReasonSnapshotDamaged);
}

// The last part of a path.
absl::string_view NameOf(absl::string_view path) {
  while (path.size() > 1 && path.back() == '/') path.remove_suffix(1);
  const size_t slash = path.rfind('/');
  return slash == absl::string_view::npos ? path : path.substr(slash + 1);
}

bool Names(const SnapshotFile& file, absl::string_view name) {
  const auto found = std::partition_point(
      file.members.begin(), file.members.end(),
      [name](const SnapshotMember& member) { return member.name_view() < name; });
  return found != file.members.end() && found->name_view() == name;
}

// What is no error of the device is one of the snapshot: files that are not there, not ours, of
// another length than they must have, or that a node would remove.
absl::Status Judge(const absl::Status& status) {
  if (status.ok() || absl::IsUnavailable(status) || absl::IsResourceExhausted(status) ||
      absl::IsPermissionDenied(status) || absl::IsCancelled(status)) {
    return status;
  }
  return Damaged(status.message());
}

// Whether `later` is `held` with its value, which a peer has sent after it was dropped too early.
bool BringsValueBack(const Entry& later, const Entry& held) {
  return held.value_dropped && !later.value_dropped && !later.tombstone &&
         later.version == held.version;
}

// Adds the current entry of a key to the counts and the root.
void Count(const Entry& entry, SnapshotContent& content, EntryHasher& hasher) {
  if (IsCollectable(entry, content.floor)) return;
  ++(entry.tombstone ? content.tombstone_count : content.key_count);
  if (!entry.tombstone) hasher.Add(entry);
}

// The newest entries of the shards from `first_shard` on, as many as fit.
class Slice {
 public:
  Slice(int first_shard, uint64_t bytes_max, const Floor& floor)
      : first_shard_(first_shard), bytes_max_(bytes_max), floor_(floor) {
    for (int i = 0; i < base::kShardCount; ++i) {
      shards_.push_back(std::make_unique<KeyDirShard>(&arena_));
    }
  }

  absl::Status Take(const RecoveredRecord& recovered) {
    const RecordView& record = recovered.record;
    const base::KeyId key_id = base::KeyIdOf(record.key);
    const int index = key_id.shard();
    if (index < first_shard_ || index >= end_shard_) return absl::OkStatus();
    KeyDirShard& shard = at(index);
    if (recovered.fate == RecordFate::kCommitted && recovered.IsOvertakenBy(shard.Find(key_id))) {
      return absl::OkStatus();
    }
    const uint64_t bytes_before = shard.bytes();
    SLIP_RETURN_IF_ERROR(shard.Admit({record.version().actor}));
    const LocatedEntry located{.entry = EntryOf(record.header, key_id),
                               .location = recovered.location};
    const bool is_taken = shard
                              .Upsert(located, Overrides(record.header) ? Precedence::kOverride
                                                                        : Precedence::kVersion)
                              .taken;
    if (!is_taken && BringsValueBack(located.entry, shard.Find(key_id)->entry))
      shard.Upsert(located, Precedence::kOverride);
    bytes_ += shard.bytes() - bytes_before;
    while (bytes_ > bytes_max_ && end_shard_ - first_shard_ > 1) GiveUpLastShard();
    return absl::OkStatus();
  }

  bool IsCurrent(const RecordView& record, const Location& location) const {
    const base::KeyId key_id = base::KeyIdOf(record.key);
    const int index = key_id.shard();
    if (index < first_shard_ || index >= end_shard_) return false;
    const absl::optional<LocatedEntry> located = at(index).Find(key_id);
    return located.has_value() && located->location == location &&
           !IsCollectable(located->entry, floor_);
  }

  void AddTo(SnapshotContent& content, EntryHasher& hasher) const {
    for (int index = first_shard_; index < end_shard_; ++index) {
      at(index).Visit(RangeOfShard(static_cast<uint8_t>(index)), [&](const LocatedEntry& located) {
        Count(located.entry, content, hasher);
        return true;
      });
    }
  }

  // Adds what `later` lacks of this slice, in the shards that both have. They begin at the same
  // one.
  void CompareWith(const Slice& later, SnapshotShortfall& shortfall) const {
    for (int index = first_shard_; index < std::min(end_shard_, later.end_shard_); ++index) {
      at(index).Visit(RangeOfShard(static_cast<uint8_t>(index)), [&](const LocatedEntry& located) {
        if (!IsCollectable(located.entry, floor_)) later.CountIfLacked(located.entry, shortfall);
        return true;
      });
    }
  }

  int end_shard() const { return end_shard_; }

 private:
  void CountIfLacked(const Entry& entry, SnapshotShortfall& shortfall) const {
    const absl::optional<LocatedEntry> own = at(entry.key_id.shard()).Find(entry.key_id);
    if (own.has_value() && own->entry.version > entry.version) return;
    if (own.has_value() && !IsCollectable(own->entry, floor_)) {
      if (own->entry.version != entry.version) ++shortfall.lacked_count;
    } else if (!entry.tombstone && !IsCollectable(entry, floor_)) {
      ++(entry.version.hlc <= floor_.hlc ? shortfall.forgotten_count : shortfall.lacked_count);
    }
  }

  void GiveUpLastShard() {
    KeyDirShard& last = at(--end_shard_);
    const uint64_t bytes_before = last.bytes();
    last.Clear();
    bytes_ -= bytes_before - last.bytes();
  }

  KeyDirShard& at(int index) const { return *shards_[static_cast<size_t>(index)]; }

  const int first_shard_;
  const uint64_t bytes_max_;
  const Floor floor_;
  int end_shard_ = base::kShardCount;
  uint64_t bytes_ = 0;  // Beyond empty tables.
  ChunkArena arena_;
  std::vector<std::unique_ptr<KeyDirShard>> shards_;
};

// What the directory holds besides the segments' content.
struct Frame {
  std::vector<uint64_t> segment_numbers;
  Identity identity;
  std::vector<SegmentGap> gaps;
  Floor floor;
};

absl::StatusOr<Frame> ReadFrame(FileSystem* fs, absl::string_view directory) {
  Frame frame;
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, fs->ListDirectory(directory));
  for (const std::string& name : names) {
    if (const auto number = ParseSegmentFileName(name)) frame.segment_numbers.push_back(*number);
  }
  std::sort(frame.segment_numbers.begin(), frame.segment_numbers.end());
  SLIP_ASSIGN_OR_RETURN(frame.identity, ReadIdentity(fs, directory));
  SLIP_ASSIGN_OR_RETURN(frame.floor, ReadFloor(fs, directory));
  absl::StatusOr<Manifest> manifest = ReadManifest(fs, directory);
  if (manifest.ok()) {
    frame.gaps = std::move(manifest->gaps);
  } else if (!absl::IsNotFound(manifest.status())) {
    return manifest.status();
  }
  return frame;
}

// One pass over what applies of the log.
absl::StatusOr<LogRecovery> ReadLog(FileSystem* fs, absl::string_view directory, const Frame& frame,
                                    OnRecovered use) {
  const LogRecoveryOptions options{.node_id = frame.identity.node_id,
                                   .durable_lsn = frame.identity.durable_lsn,
                                   .gaps = frame.gaps};
  return RecoverLog(
      fs, directory, frame.segment_numbers, options, [use](const RecoveredRecord& recovered) {
        return recovered.fate == RecordFate::kStreamed ? absl::OkStatus() : use(recovered);
      });
}

void Describe(const LogRecovery& recovery, SnapshotContent& content) {
  content.last_lsn = recovery.tail.last_lsn;
  content.damaged_count = recovery.report.damaged.size();
  for (const DamagedRange& range : recovery.report.damaged) {
    content.lost_record_count += range.lost_count();
  }
  if (content.damaged_count != 0) content.damage = recovery.report.damaged.front().cause;
  content.damaged = recovery.report.damaged;
}

// DATA_LOSS unless the value of `record` is the one that its digest, and so the root, tells.
absl::Status CheckValue(absl::string_view directory, const RecordView& record,
                        const Location& location) {
  if (!HasValue(record.header)) return absl::OkStatus();
  absl::Status status = DecompressValue(record.header, record.value).status();
  if (status.ok()) return status;
  return Damaged(absl::StrFormat("%s offset %d: %s",
                                 JoinPath(directory, SegmentFileName(location.segment_number)),
                                 location.offset, status.message()));
}

absl::StatusOr<SnapshotContent> Read(FileSystem* fs, absl::string_view directory,
                                     const SnapshotReadOptions& options, EntryHasher& hasher,
                                     const absl::optional<OnSnapshotRecord>& use) {
  ReadOnlyFileSystem read_only(fs);
  absl::StatusOr<Frame> frame = ReadFrame(&read_only, directory);
  if (!frame.ok()) return Judge(frame.status());
  SnapshotContent content{.floor = frame->floor};
  for (int shard = 0; shard < base::kShardCount;) {
    Slice slice(shard, options.entry_bytes_max, frame->floor);
    const absl::StatusOr<LogRecovery> recovery =
        ReadLog(&read_only, directory, *frame, [&](const RecoveredRecord& each) {
          SLIP_RETURN_IF_ERROR(CheckNotStopped(options));
          // Once is enough.
          if (shard == 0) SLIP_RETURN_IF_ERROR(CheckValue(directory, each.record, each.location));
          return slice.Take(each);
        });
    if (!recovery.ok()) return Judge(recovery.status());
    if (shard == 0) Describe(*recovery, content);
    slice.AddTo(content, hasher);
    if (use.has_value()) {
      SLIP_RETURN_IF_ERROR(
          ReadLog(&read_only, directory, *frame, [&slice, &use](const RecoveredRecord& each) {
            return slice.IsCurrent(each.record, each.location) ? (*use)(each.record)
                                                               : absl::OkStatus();
          }).status());
    }
    shard = slice.end_shard();
  }
  content.root = hasher.Finish();
  return content;
}

// Reads one of two slices, which share the memory that `options` allow.
absl::StatusOr<std::unique_ptr<Slice>> ReadHalfSlice(FileSystem* fs, absl::string_view directory,
                                                     int first_shard,
                                                     const SnapshotReadOptions& options) {
  const absl::StatusOr<Frame> frame = ReadFrame(fs, directory);
  if (!frame.ok()) return Judge(frame.status());
  auto slice = std::make_unique<Slice>(first_shard, options.entry_bytes_max / 2, frame->floor);
  const auto take = [&](const RecoveredRecord& each) -> absl::Status {
    SLIP_RETURN_IF_ERROR(CheckNotStopped(options));
    return slice->Take(each);
  };
  SLIP_RETURN_IF_ERROR(Judge(ReadLog(fs, directory, *frame, take).status()));
  return slice;
}

// What a row of the sorter begins with. The key and the value follow, as far as they are wanted.
struct Change {
  RecordHeader header;
  Location location;
  Location effect;
  uint64_t is_committed = 0;
};
static_assert(std::has_unique_object_representations_v<Change>, "its bytes are copied");

// The current record of one key, among those of its changes that were seen so far.
class CurrentRecord {
 public:
  bool IsOf(absl::string_view key_id) const { return key_id == key_id_.view(); }
  bool is_empty() const { return row_.empty(); }

  // Takes the next change of the key in the log, and decides as Slice::Take does.
  void Take(const RowSorter::Row& row) {
    Change next;
    std::memcpy(&next, row.payload.data(), sizeof(next));
    if (!is_empty()) {
      if (next.is_committed != 0 && next.effect < change_.location) return;
      const bool is_newer = RecordView{.header = next.header}.version() > record().version();
      const bool heals =
          BringsValueBack(EntryOf(next.header, key_id_), EntryOf(change_.header, key_id_));
      if (!is_newer && !heals && !Overrides(next.header)) return;
    }
    std::memcpy(key_id_.bytes.data(), row.key.data(), key_id_.bytes.size());
    change_ = next;
    row_.assign(row.payload.data(), row.payload.size());
  }

  // Follows the last change of the key; leaves this object empty.
  absl::Status Finish(SnapshotContent& content, EntryHasher& hasher, OnSnapshotRecord use) {
    const Entry entry = EntryOf(change_.header, key_id_);
    Count(entry, content, hasher);
    const bool is_used = !record().key.empty() && !IsCollectable(entry, content.floor);
    absl::Status status = is_used ? use(record()) : absl::OkStatus();
    row_.clear();
    return status;
  }

 private:
  RecordView record() const {
    const absl::string_view wanted = absl::string_view(row_).substr(sizeof(Change));
    const absl::string_view key = wanted.substr(0, change_.header.key_bytes);
    return {.header = change_.header, .key = key, .value = wanted.substr(key.size())};
  }

  base::KeyId key_id_;
  Change change_;
  std::string row_;
};

// Adds all changes of the log to `sorter`.
absl::StatusOr<SnapshotContent> SortLog(FileSystem* fs, absl::string_view directory,
                                        RowSorter& sorter, WhatIsWanted wanted) {
  const absl::StatusOr<Frame> frame = ReadFrame(fs, directory);
  if (!frame.ok()) return Judge(frame.status());
  absl::Status added;  // Its error is none of the snapshot.
  std::string payload;
  const absl::StatusOr<LogRecovery> recovery =
      ReadLog(fs, directory, *frame, [&](const RecoveredRecord& each) {
        const RecordView& record = each.record;
        SLIP_RETURN_IF_ERROR(CheckValue(directory, record, each.location));
        const Change change{record.header, each.location, each.effect,
                            each.fate == RecordFate::kCommitted};
        payload.assign(reinterpret_cast<const char*>(&change), sizeof(change));
        const Wanted part = wanted(record.key);
        if (part != Wanted::kNothing) absl::StrAppend(&payload, record.key);
        if (part == Wanted::kKeyAndValue) absl::StrAppend(&payload, record.value);
        return added = sorter.Add({.key = base::KeyIdOf(record.key).view(), .payload = payload});
      });
  SLIP_RETURN_IF_ERROR(added);
  if (!recovery.ok()) return Judge(recovery.status());
  SnapshotContent content{.floor = frame->floor};
  Describe(*recovery, content);
  return content;
}

absl::Status CheckMember(FileSystem* fs, absl::string_view directory,
                         const SnapshotMember& member) {
  const std::string path = JoinPath(directory, member.name_view());
  const absl::StatusOr<std::unique_ptr<File>> file = fs->Open(path, OpenMode::kRead);
  if (absl::IsNotFound(file.status())) return Damaged(absl::StrCat(path, " is missing"));
  SLIP_RETURN_IF_ERROR(file.status());
  SLIP_ASSIGN_OR_RETURN(const uint64_t bytes, (*file)->Size());
  if (bytes == member.bytes) return absl::OkStatus();
  return Damaged(absl::StrFormat("%s has %d bytes, not %d", path, bytes, member.bytes));
}

}  // namespace

absl::Status CheckNotStopped(const SnapshotReadOptions& options) {
  if (options.stopped == nullptr || !options.stopped->load()) return absl::OkStatus();
  return absl::CancelledError("the work on the snapshot was stopped");
}

absl::StatusOr<SnapshotContent> ReadSnapshot(FileSystem* fs, absl::string_view directory,
                                             const SnapshotReadOptions& options,
                                             EntryHasher& hasher) {
  return Read(fs, directory, options, hasher, absl::nullopt);
}

absl::StatusOr<SnapshotContent> ReadSnapshot(FileSystem* fs, absl::string_view directory,
                                             const SnapshotReadOptions& options,
                                             EntryHasher& hasher, OnSnapshotRecord use) {
  return Read(fs, directory, options, hasher, use);
}

absl::StatusOr<SnapshotContent> ReadSnapshotSorted(FileSystem* fs, absl::string_view directory,
                                                   RowSorter& sorter, EntryHasher& hasher,
                                                   WhatIsWanted wanted, OnSnapshotRecord use) {
  ReadOnlyFileSystem read_only(fs);
  SLIP_ASSIGN_OR_RETURN(SnapshotContent content, SortLog(&read_only, directory, sorter, wanted));
  CurrentRecord current;
  while (true) {
    SLIP_ASSIGN_OR_RETURN(const absl::optional<RowSorter::Row> row, sorter.Next());
    if (!current.is_empty() && !(row.has_value() && current.IsOf(row->key))) {
      SLIP_RETURN_IF_ERROR(current.Finish(content, hasher, use));
    }
    if (!row.has_value()) break;
    current.Take(*row);
  }
  content.root = hasher.Finish();
  return content;
}

absl::StatusOr<SnapshotShortfall> CompareSnapshots(FileSystem* fs, const SnapshotPair& pair,
                                                   const SnapshotReadOptions& options) {
  ReadOnlyFileSystem read_only(fs);
  SnapshotShortfall shortfall;
  for (int shard = 0; shard < base::kShardCount;) {
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Slice> earlier,
                          ReadHalfSlice(&read_only, pair.earlier, shard, options));
    SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Slice> later,
                          ReadHalfSlice(&read_only, pair.later, shard, options));
    earlier->CompareWith(*later, shortfall);
    shard = std::min(earlier->end_shard(), later->end_shard());
  }
  return shortfall;
}

absl::StatusOr<SnapshotFile> CheckSnapshotFiles(FileSystem* fs, absl::string_view directory) {
  const absl::StatusOr<std::vector<std::string>> names = fs->ListDirectory(directory);
  if (absl::IsNotFound(names.status())) {
    return absl::NotFoundError(absl::StrCat(directory, ": there is no such directory"));
  }
  SLIP_RETURN_IF_ERROR(names.status());
  if (absl::EndsWith(NameOf(directory), kSnapshotPartialSuffix)) {
    return absl::FailedPreconditionError(
        absl::StrCat(directory, " is a snapshot that was never finished"));
  }
  if (std::find(names->begin(), names->end(), kSnapshotFileName) == names->end()) {
    return absl::NotFoundError(
        absl::StrCat(directory, " is no snapshot: it has no file \"", kSnapshotFileName, "\""));
  }
  SLIP_ASSIGN_OR_RETURN(SnapshotFile file, ReadSnapshotFile(fs, directory));
  for (const SnapshotMember& member : file.members) {
    SLIP_RETURN_IF_ERROR(CheckMember(fs, directory, member));
  }
  for (const std::string& name : *names) {
    if (name == kSnapshotFileName || !IsOwnFileName(name) || Names(file, name)) continue;
    return Damaged(absl::StrCat(JoinPath(directory, name), " does not belong to the snapshot"));
  }
  return file;
}

absl::Status CheckSnapshotContent(absl::string_view directory, SnapshotFile& file,
                                  const SnapshotContent& content) {
  SnapshotHeader& header = file.header;
  // Damage explains all other differences.
  if (std::pair(content.lost_record_count, content.damaged_count) >
      std::pair(header.lost_record_count, header.damaged_count)) {
    return Damaged(absl::StrFormat("%s: the log is damaged, which costs %d records: %s", directory,
                                   content.lost_record_count - header.lost_record_count,
                                   content.damage));
  }
  // The device gives what it refused at the save. Each record has passed its own checks.
  if (content.lost_record_count < header.lost_record_count) {
    header.root = content.root;
    header.key_count = content.key_count;
    header.tombstone_count = content.tombstone_count;
  }
  header.damaged_count = content.damaged_count;
  header.lost_record_count = content.lost_record_count;
  if (content.root != header.root) {
    return Damaged(absl::StrCat(directory, ": the root of what it holds is ",
                                base::ToHex(content.root), ", its file says ",
                                base::ToHex(header.root)));
  }
  if (content.key_count == header.key_count && content.tombstone_count == header.tombstone_count &&
      content.last_lsn == header.last_lsn) {
    return absl::OkStatus();
  }
  return Damaged(absl::StrFormat(
      "%s holds %d keys and %d tombstones up to record %d; its file says %d, %d and %d", directory,
      content.key_count, content.tombstone_count, content.last_lsn, header.key_count,
      header.tombstone_count, header.last_lsn));
}

absl::StatusOr<SnapshotFile> VerifySnapshot(FileSystem* fs, absl::string_view directory,
                                            const SnapshotReadOptions& options,
                                            EntryHasher& hasher) {
  SLIP_ASSIGN_OR_RETURN(SnapshotFile file, CheckSnapshotFiles(fs, directory));
  SLIP_ASSIGN_OR_RETURN(const SnapshotContent content,
                        ReadSnapshot(fs, directory, options, hasher));
  SLIP_RETURN_IF_ERROR(CheckSnapshotContent(directory, file, content));
  return file;
}

}  // namespace slipstream::storage
