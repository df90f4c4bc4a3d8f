// SaveSnapshot: writes a moment of an engine to a directory of its own, hard links where it can.
// What is in it, and in what order it is written: docs/internals/storage_format.md, "Snapshot".
// Reading and verifying one: snapshot_reader.h; a data directory from one: snapshot_restore.h.
#ifndef SLIPSTREAM_STORAGE_SNAPSHOT_SNAPSHOT_H_
#define SLIPSTREAM_STORAGE_SNAPSHOT_SNAPSHOT_H_

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "storage/engine/snapshot_source.h"
#include "storage/format/snapshot_file.h"
#include "storage/io/file_system.h"
#include "storage/snapshot/snapshot_reader.h"

namespace slipstream::storage {

// What becomes of a snapshot whose log has damage that the engine did not report when it was
// opened. One that is accepted says how many records it has lost. They may all have been replaced
// since.
enum class NewDamage {
  kRefuse,
  kAcceptUnlessRootDiffers,  // The root is that of the node, if the node has named one.
  kAccept,
};

struct SnapshotOptions {
  std::string node_name;
  absl::Time now;
  SnapshotReadOptions read;
  // More files for the snapshot to carry, by their names of up to 23 bytes. Storage checks their
  // lengths, and does not restore them.
  std::map<std::string, std::string> attachments = {};
  NewDamage new_damage = NewDamage::kRefuse;
};

struct SavedSnapshot {
  std::string path;
  SnapshotFile file;
  bool was_there = false;  // One with the same root; nothing was written.
};

// Saves `source` below `directory`, which is created if need be, as SnapshotDirectoryName of its
// root. What was written is read again for that: the name says what the files hold, not what they
// should. A crash leaves a directory whose name ends in kSnapshotPartialSuffix; an error removes
// it, as far as that is possible. One save of a node at a time. ALREADY_EXISTS if something else
// has the snapshot's name; DATA_LOSS (SNAPSHOT_DAMAGED) if the log has damage that
// options.new_damage refuses; CANCELLED if options.read.stopped says so; others as the file
// system's.
absl::StatusOr<SavedSnapshot> SaveSnapshot(FileSystem* fs, const SnapshotSource& source,
                                           absl::string_view directory,
                                           const SnapshotOptions& options, EntryHasher& hasher);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_SNAPSHOT_SNAPSHOT_H_
