// ReadSnapshot: the state that a snapshot holds, worked out from its log alone; VerifySnapshot
// holds it against what the snapshot says of itself. Neither writes anything, nor needs an engine.
//
// Memory is bounded whatever the snapshot holds: where its entries do not fit, the log is read
// again for each part of the shards that do. A caller that has room on a disk lends it to
// ReadSnapshotSorted, which reads the log once.
#ifndef SLIPSTREAM_STORAGE_SNAPSHOT_SNAPSHOT_READER_H_
#define SLIPSTREAM_STORAGE_SNAPSHOT_SNAPSHOT_READER_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "storage/entry.h"
#include "storage/floor.h"
#include "storage/format/record.h"
#include "storage/format/snapshot_file.h"
#include "storage/io/file_system.h"
#include "storage/recovery_report.h"

namespace slipstream::storage {

// Makes a root of live entries: the Merkle tree's, of which storage knows nothing.
class EntryHasher {
 public:
  virtual ~EntryHasher() = default;
  // Adds a live entry. Called in key_id order.
  virtual void Add(const Entry& entry) = 0;
  // Returns the root of all that was added, and starts anew.
  virtual base::Digest Finish() = 0;
};

struct SnapshotContent {
  base::Digest root;
  uint64_t key_count = 0;        // Live.
  uint64_t tombstone_count = 0;  // Deleted keys that are remembered.
  Lsn last_lsn = 0;
  uint64_t damaged_count = 0;      // Stretches of the log that fail their checks,
  uint64_t lost_record_count = 0;  // and the records that they cost.
  std::string damage;              // The first of them in words; empty: none.
  std::vector<DamagedRange> damaged;
  Floor floor;  // What it makes collectable is in no count, nor in the root.
};

struct SnapshotReadOptions {
  // For entries, about 70 bytes each; the greatest shard of 256 is held whole in any case.
  uint64_t entry_bytes_max = 256 << 20;
  // Ends the work with CANCELLED as soon as it is true; null: nothing does.
  const std::atomic<bool>* stopped = nullptr;
};

// CANCELLED if the work is to end.
absl::Status CheckNotStopped(const SnapshotReadOptions& options);

// Is handed a record; an error ends the reading and is returned.
using OnSnapshotRecord = absl::FunctionRef<absl::Status(const RecordView& record)>;

// Reads the log in `directory`, which is or becomes a snapshot: every record is held against its
// checksum, every value against its digest. Damage that cost records is told, not an error.
// DATA_LOSS (SNAPSHOT_DAMAGED) if the files make no log, or a value has another digest; UNAVAILABLE
// (device).
absl::StatusOr<SnapshotContent> ReadSnapshot(FileSystem* fs, absl::string_view directory,
                                             const SnapshotReadOptions& options,
                                             EntryHasher& hasher);

// The same; also hands the current record of each key, tombstones and expired ones too unless they
// are collectable, once to `use`, in no particular order.
absl::StatusOr<SnapshotContent> ReadSnapshot(FileSystem* fs, absl::string_view directory,
                                             const SnapshotReadOptions& options,
                                             EntryHasher& hasher, OnSnapshotRecord use);

// Puts more rows in order than fit in memory.
class RowSorter {
 public:
  struct Row {
    absl::string_view key;
    absl::string_view payload;
  };

  virtual ~RowSorter() = default;
  // Copies `row`. Not after Next.
  virtual absl::Status Add(const Row& row) = 0;
  // Returns the rows by the bytes of their keys, those of one key as they were added; then nothing.
  // A row is valid until the next call.
  virtual absl::StatusOr<absl::optional<Row>> Next() = 0;
};

// How much of the record of a key is needed.
enum class Wanted { kNothing, kKey, kKeyAndValue };
using WhatIsWanted = absl::FunctionRef<Wanted(absl::string_view key)>;

// As ReadSnapshot, but hands to `use` only what is wanted, and in key_id order. Each change in the
// log passes through `sorter`, an empty one, with 124 bytes and what is wanted of it. Errors of
// `sorter` are returned as they are.
absl::StatusOr<SnapshotContent> ReadSnapshotSorted(FileSystem* fs, absl::string_view directory,
                                                   RowSorter& sorter, EntryHasher& hasher,
                                                   WhatIsWanted wanted, OnSnapshotRecord use);

// The directories of two snapshots of one cluster.
struct SnapshotPair {
  absl::string_view earlier;
  absl::string_view later;
};

// Counts the keys for which the later snapshot has neither the earlier one's write nor a newer one.
struct SnapshotShortfall {
  uint64_t lacked_count = 0;
  // These keys are counted apart: they are gone below the later one's floor, as deleted keys are.
  uint64_t forgotten_count = 0;
};

// Reads both logs, and compares the versions of their keys. Errors as ReadSnapshot.
absl::StatusOr<SnapshotShortfall> CompareSnapshots(FileSystem* fs, const SnapshotPair& pair,
                                                   const SnapshotReadOptions& options = {});

// Returns what the file of the snapshot in `directory` says, if it, the other files and their
// content agree. The directory may have any name but that of an unfinished one. DATA_LOSS
// (SNAPSHOT_DAMAGED) naming what differs; NOT_FOUND if it is no snapshot; FAILED_PRECONDITION if it
// was never finished; others as ReadSnapshot.
absl::StatusOr<SnapshotFile> VerifySnapshot(FileSystem* fs, absl::string_view directory,
                                            const SnapshotReadOptions& options,
                                            EntryHasher& hasher);

// The first half of VerifySnapshot: all but the content.
absl::StatusOr<SnapshotFile> CheckSnapshotFiles(FileSystem* fs, absl::string_view directory);

// The second half: whether `content` is what `file`, both of the snapshot in `directory`, says.
// DATA_LOSS (SNAPSHOT_DAMAGED). If records that were unreadable at the save can be read now, `file`
// gets the root and the counts with them.
absl::Status CheckSnapshotContent(absl::string_view directory, SnapshotFile& file,
                                  const SnapshotContent& content);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_SNAPSHOT_SNAPSHOT_READER_H_
