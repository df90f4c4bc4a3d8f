// SnapshotPlan: what a snapshot will consist of, as plain values that can be sent to another
// machine. The bytes of the segments are not in it. The files: docs/internals/storage_format.md,
// "Snapshot".
#ifndef SLIPSTREAM_STORAGE_SNAPSHOT_SNAPSHOT_PLAN_H_
#define SLIPSTREAM_STORAGE_SNAPSHOT_SNAPSHOT_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/types/optional.h"
#include "base/digest.h"
#include "storage/engine/snapshot_source.h"
#include "storage/format/identity.h"
#include "storage/snapshot/snapshot.h"

namespace slipstream::storage {

// Of the files that are no segments.
inline constexpr size_t kPlannedFilesMax = 16;

struct PlannedSegment {
  uint64_t number = 0;
  uint64_t incarnation = 0;
  uint64_t file_bytes = 0;
  uint64_t used_bytes = 0;  // These belong to the snapshot; the rest of its file is zero.
  bool is_open = false;     // The node appends to it. Any other never changes, and is used whole.
};

struct SnapshotPlan {
  std::string node_name;
  uint64_t created_at_ms = 0;                // Unix milliseconds.
  std::map<std::string, std::string> files;  // All but the segments and `snapshot`, by their names.
  std::vector<PlannedSegment> segments;      // Ascending.
  uint64_t lost_record_count = 0;            // Before the node started.
  absl::optional<base::Digest> root;         // The node's own at that moment, if it had one.
};

// Returns the plan of a snapshot of `source`, without a root.
SnapshotPlan PlanSnapshot(const SnapshotSource& source, const SnapshotOptions& options);

// Returns the segment of `source` with that number; null if it has none.
const CutSegment* FindSegment(const SnapshotSource& source, uint64_t number);

// Returns the identity in `plan`, which may come from anywhere, if a snapshot can be made by it:
// each name is that of a file within a directory, and each number is within its bounds. Else
// DATA_LOSS (SNAPSHOT_DAMAGED), or as DecodeIdentity for a newer format.
absl::StatusOr<Identity> CheckSnapshotPlan(const SnapshotPlan& plan);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_SNAPSHOT_SNAPSHOT_PLAN_H_
