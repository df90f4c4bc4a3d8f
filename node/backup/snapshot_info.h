// SnapshotInfo: all that a snapshot says of itself, and the list of the snapshots in a directory.
// Only the small files are read. Whether the log holds what they say is for
// storage/snapshot/snapshot_reader.h to find out.
#ifndef SLIPSTREAM_NODE_BACKUP_SNAPSHOT_INFO_H_
#define SLIPSTREAM_NODE_BACKUP_SNAPSHOT_INFO_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/backup/origin_file.h"
#include "storage/format/snapshot_file.h"
#include "storage/io/file_system.h"

namespace slipstream::node {

// The texts may hold any bytes.
struct SnapshotInfo {
  absl::Time created_at() const;
  // The lengths of all files that `file` names.
  uint64_t bytes() const;
  // Whether it was made of a node that was behind.
  bool was_forced() const { return origin.has_value() && !origin->problem.empty(); }

  std::string path;
  storage::SnapshotFile file;
  std::string cluster_name;           // Empty: the cluster has none.
  absl::optional<OriginFile> origin;  // None in a snapshot of version 0.2.0 or earlier.
};

// Errors as storage::CheckSnapshotFiles; also DATA_LOSS (SNAPSHOT_DAMAGED), naming the file, if
// `identity` or `origin` fails its checks.
absl::StatusOr<SnapshotInfo> ReadSnapshotInfo(storage::FileSystem* fs, absl::string_view path);
// The same, as if it had no `origin`.
absl::StatusOr<SnapshotInfo> ReadSnapshotInfoButOrigin(storage::FileSystem* fs,
                                                       absl::string_view path);

// A directory that is named like a snapshot or has a file `snapshot`, and cannot be used.
struct UnusableSnapshot {
  std::string path;
  bool is_unfinished = false;  // Its name says so.
  absl::Status error;          // Of ReadSnapshotInfo.
};

struct SnapshotList {
  std::vector<SnapshotInfo> snapshots;     // The oldest first; those of one moment by their paths.
  std::vector<UnusableSnapshot> unusable;  // By their paths.
};

// Lists the snapshots in `directory`, whatever their names. A link to a snapshot is listed like the
// snapshot itself. Errors as FileSystem::ListDirectory of `directory`.
absl::StatusOr<SnapshotList> ListSnapshots(storage::FileSystem* fs, absl::string_view directory);

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_BACKUP_SNAPSHOT_INFO_H_
