#include "node/backup/snapshot_marks.h"

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/types/optional.h"
#include "base/error_reason.h"
#include "base/status_macros.h"
#include "node/files/marks_file.h"
#include "storage/format/replace_file.h"
#include "storage/format/snapshot_file.h"

namespace slipstream::node {
namespace {

absl::StatusOr<absl::optional<MarksFile>> ReadIfThere(storage::FileSystem* fs,
                                                      absl::string_view snapshot) {
  absl::StatusOr<MarksFile> file = ReadMarksFile(fs, snapshot);
  if (absl::IsNotFound(file.status())) return absl::nullopt;
  if (!absl::IsDataLoss(file.status())) return file;
  return base::WithReason(absl::DataLossError(absl::StrCat(snapshot, "/", file.status().message())),
                          base::kReasonSnapshotDamaged);
}

}  // namespace

absl::Status VerifySnapshotMarks(storage::FileSystem* fs, absl::string_view snapshot) {
  return ReadIfThere(fs, snapshot).status();
}

absl::Status RestoreSnapshotMarks(storage::FileSystem* fs, absl::string_view snapshot,
                                  const storage::RestoredSnapshot& restored,
                                  absl::string_view directory) {
  SLIP_ASSIGN_OR_RETURN(const absl::optional<MarksFile> saved, ReadIfThere(fs, snapshot));
  if (!saved.has_value()) return absl::OkStatus();
  const storage::SnapshotHeader& header = restored.file.header;
  // The marks would vouch for the records that damage has cost.
  if (header.lost_record_count != 0) return absl::OkStatus();
  // The restore has written one record for each key.
  const MarksFile file{.actor = restored.actor,
                       .lsn = header.key_count + header.tombstone_count,
                       .marks = saved->marks};
  return storage::ReplaceFile(fs, directory, kMarksFileName, EncodeMarksFile(file));
}

}  // namespace slipstream::node
