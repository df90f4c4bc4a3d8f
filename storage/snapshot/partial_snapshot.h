// The steps by which a directory becomes a snapshot, the same whether its segments come from this
// machine (snapshot.h) or from another (snapshot_copy.h). Their order:
// docs/internals/storage_format.md, "Snapshot". `path` is the unfinished directory; errors are the
// file system's unless named.
#ifndef SLIPSTREAM_STORAGE_SNAPSHOT_PARTIAL_SNAPSHOT_H_
#define SLIPSTREAM_STORAGE_SNAPSHOT_PARTIAL_SNAPSHOT_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/format/snapshot_file.h"
#include "storage/io/file_system.h"
#include "storage/snapshot/snapshot.h"
#include "storage/snapshot/snapshot_plan.h"
#include "storage/snapshot/snapshot_reader.h"

namespace slipstream::storage {

// Writes the files of `plan` that are no segments, durably.
absl::Status WritePlannedFiles(FileSystem* fs, absl::string_view path, const SnapshotPlan& plan);

// Gives the copy of a segment, of which `used_bytes` are written, its length, and syncs it.
absl::Status EndSegment(File& file, uint64_t used_bytes, uint64_t file_bytes);

// Returns what the file `snapshot` is to say, given the `content` that ReadSnapshot has found in
// `path`. DATA_LOSS (SNAPSHOT_DAMAGED) if that is not what `plan` promises.
absl::StatusOr<SnapshotFile> DescribeSnapshot(FileSystem* fs, absl::string_view path,
                                              const SnapshotPlan& plan,
                                              const SnapshotContent& content, NewDamage new_damage);

// Writes `file`, and renames the directory to `final_path`, which is beside it. The snapshot is
// durable when this returns.
absl::Status NameSnapshot(FileSystem* fs, absl::string_view path, const SnapshotFile& file,
                          absl::string_view final_path);

// Removes the directory with its files, if it is there.
absl::Status RemovePartial(FileSystem* fs, absl::string_view path);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_SNAPSHOT_PARTIAL_SNAPSHOT_H_
