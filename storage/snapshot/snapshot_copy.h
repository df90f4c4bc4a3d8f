// CopySnapshot: makes the files of a snapshot by the plan of a node on another machine, and asks
// that node only for what this machine lacks. It knows no network. What a crash at each step
// leaves: docs/internals/storage_format.md, "A fetched snapshot".
#ifndef SLIPSTREAM_STORAGE_SNAPSHOT_SNAPSHOT_COPY_H_
#define SLIPSTREAM_STORAGE_SNAPSHOT_SNAPSHOT_COPY_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/format/snapshot_file.h"
#include "storage/io/file_system.h"
#include "storage/snapshot/snapshot.h"
#include "storage/snapshot/snapshot_plan.h"
#include "storage/snapshot/snapshot_reader.h"

namespace slipstream::storage {

// The node whose plan it is.
class SegmentSender {
 public:
  using Take = absl::FunctionRef<absl::Status(absl::string_view bytes)>;

  virtual ~SegmentSender() = default;
  // Hands `take` exactly the bytes of `segment` from `offset` to its used_bytes, in pieces of any
  // length. An error of `take` ends that, and is returned.
  virtual absl::Status Send(const PlannedSegment& segment, uint64_t offset, Take take) = 0;
};

// How far a copy is. Thread-safe: another thread may show it.
struct SnapshotCopyProgress {
  std::atomic<uint64_t> moved_bytes = 0;    // That the sender has sent.
  std::atomic<uint64_t> missing_bytes = 0;  // That it has yet to send, at most.
};

struct SnapshotCopyOptions {
  // The paths of snapshots that may have segments of the plan, the newest first. They are not
  // changed, but their files may get a second name.
  std::vector<std::string> earlier;
  SnapshotReadOptions read;
  NewDamage new_damage = NewDamage::kRefuse;
};

struct CopiedSnapshot {
  SnapshotFile file;
  uint64_t reused_bytes = 0;  // Of segments, that were on this machine.
  // Files of earlier snapshots that have turned out to differ from the node's, and were not used.
  std::vector<std::string> damaged_paths;
};

// Makes the directory `path` hold the files of `plan`, durably, and verifies them as SaveSnapshot
// does. NameSnapshot is what is left to do. After an error or a crash the directory stays, and the
// next call takes from it what its own plan can use. One call at a time for a `path`.
//
// DATA_LOSS (SNAPSHOT_DAMAGED) if the plan or what `sender` sends makes no snapshot; CANCELLED if
// options.read.stopped says so; others as the sender's and the file system's.
absl::StatusOr<CopiedSnapshot> CopySnapshot(FileSystem* fs, const SnapshotPlan& plan,
                                            absl::string_view path,
                                            const SnapshotCopyOptions& options,
                                            SegmentSender& sender, EntryHasher& hasher,
                                            SnapshotCopyProgress& progress);

}  // namespace slipstream::storage

#endif  // SLIPSTREAM_STORAGE_SNAPSHOT_SNAPSHOT_COPY_H_
