// The marks that a snapshot carries. With them, a restored node asks its peers only for what was
// written after the snapshot. They are an ordinary file `marks` among the snapshot's files. A
// snapshot may have none, and is whole without: docs/internals/storage_format.md, "Snapshot".
#ifndef SLIPSTREAM_NODE_BACKUP_SNAPSHOT_MARKS_H_
#define SLIPSTREAM_NODE_BACKUP_SNAPSHOT_MARKS_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/io/file_system.h"
#include "storage/snapshot/snapshot_restore.h"

namespace slipstream::node {

// DATA_LOSS (SNAPSHOT_DAMAGED) if the snapshot in `snapshot` has marks that fail their checks;
// others as the file system.
absl::Status VerifySnapshotMarks(storage::FileSystem* fs, absl::string_view snapshot);

// Gives the snapshot's marks to `directory`, which `restored` has just made of it. The node gets no
// vote by that. Errors as VerifySnapshotMarks. After an error or a crash the directory has no
// marks, which only makes its first repair dearer. Nor does it get those of a snapshot that has
// lost records.
absl::Status RestoreSnapshotMarks(storage::FileSystem* fs, absl::string_view snapshot,
                                  const storage::RestoredSnapshot& restored,
                                  absl::string_view directory);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_BACKUP_SNAPSHOT_MARKS_H_
