#include "node/backup/succession.h"

#include <algorithm>

#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "node/files/marks_file.h"
#include "storage/format/replace_file.h"
#include "storage/format/snapshot_file.h"
#include "storage/snapshot/snapshot_reader.h"

namespace slipstream::node {
namespace {

// This file is empty. Its name begins with a dot, so that no version counts it to the snapshot.
constexpr absl::string_view kSetBackFileName = ".set-back";

absl::StatusOr<bool> WasSetBack(storage::FileSystem* fs, const SnapshotInfo& info) {
  const absl::Status status =
      fs->Open(storage::JoinPath(info.path, kSetBackFileName), storage::OpenMode::kRead).status();
  if (status.ok() || absl::IsNotFound(status)) return status.ok();
  return status;
}

// A node gives a snapshot no marks while it has a key in quarantine.
bool HasMarks(const SnapshotInfo& info) {
  return std::any_of(info.file.members.begin(), info.file.members.end(),
                     [](const auto& member) { return member.name_view() == kMarksFileName; });
}

// Returns whether damage may have cost the later snapshot a key that the earlier one has.
bool HasFurtherDamage(const Succession& snapshots) {
  const storage::SnapshotHeader& earlier = snapshots.earlier.file.header;
  const storage::SnapshotHeader& later = snapshots.later.file.header;
  const uint64_t shared_count = earlier.node_id == later.node_id ? earlier.lost_record_count : 0;
  return later.lost_record_count > shared_count ||
         (HasMarks(snapshots.earlier) && !HasMarks(snapshots.later));
}

}  // namespace

absl::Status NoteIfSetBack(storage::FileSystem* fs, const Succession& snapshots) {
  const storage::SnapshotHeader& earlier = snapshots.earlier.file.header;
  const storage::SnapshotHeader& later = snapshots.later.file.header;
  if (earlier.node_id != later.node_id || earlier.last_lsn <= later.last_lsn) {
    return absl::OkStatus();
  }
  return storage::ReplaceFile(fs, snapshots.earlier.path, kSetBackFileName, "");
}

absl::StatusOr<uint64_t> CountLackedWrites(storage::FileSystem* fs, const Succession& snapshots) {
  SLIP_ASSIGN_OR_RETURN(const bool was_set_back, WasSetBack(fs, snapshots.earlier));
  const bool had_accident = was_set_back || HasFurtherDamage(snapshots);
  const storage::SnapshotHeader& earlier = snapshots.earlier.file.header;
  const storage::SnapshotHeader& later = snapshots.later.file.header;
  if (!had_accident && earlier.actor == later.actor && earlier.last_lsn <= later.last_lsn) return 0;
  SLIP_ASSIGN_OR_RETURN(const storage::SnapshotShortfall shortfall,
                        storage::CompareSnapshots(fs, {.earlier = snapshots.earlier.path,
                                                       .later = snapshots.later.path}));
  // After an accident, a key that is gone below the floor need not have been deleted.
  return shortfall.lacked_count + (had_accident ? shortfall.forgotten_count : 0);
}

}  // namespace slipstream::node
