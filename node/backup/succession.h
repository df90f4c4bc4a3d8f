// Succession: whether a later snapshot of a cluster can take the place of an earlier one.
//
// A later one need not have more. Its node may have been cut off, damaged, or set back to an old
// disk. Marks cannot decide that: a node holds writes beyond them, and they may cover writes that
// were lost. So the entries themselves are compared.
#ifndef SLIPSTREAM_NODE_BACKUP_SUCCESSION_H_
#define SLIPSTREAM_NODE_BACKUP_SUCCESSION_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "node/backup/snapshot_info.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

struct Succession {
  const SnapshotInfo& earlier;
  const SnapshotInfo& later;
};

// If `later` shows that the node of both was set back to before `earlier`, notes that durably in
// the directory of `earlier`. Further snapshots may no longer show it. Errors as the file system.
absl::Status NoteIfSetBack(storage::FileSystem* fs, const Succession& snapshots);

// Returns for how many keys `later` may lack the write that `earlier` has, and every newer one.
// Reads both logs, unless one continues the other. Errors as storage::CompareSnapshots.
absl::StatusOr<uint64_t> CountLackedWrites(storage::FileSystem* fs, const Succession& snapshots);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_BACKUP_SUCCESSION_H_
