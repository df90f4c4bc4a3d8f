#include "cli/snapshot_flag.h"

#include "absl/time/clock.h"
#include "base/arguments.h"
#include "base/status_macros.h"
#include "cli/snapshot/snapshot_words.h"
#include "cli/terminal/exit_code.h"
#include "node/backup/snapshot_info.h"
#include "storage/io/posix_file_system.h"

namespace slipstream::cli {

void SnapshotFlag::AddTo(CLI::App& command) {
  command.add_option("--snapshot", path_, "Read this snapshot, without a server")
      ->type_name("PATH")
      ->check(base::WhyNoValue);
}

absl::StatusOr<std::unique_ptr<SnapshotKeys>> SnapshotFlag::Open(
    const v1::ListRequest& request, const ConsistencyFlags& consistency, std::ostream& error,
    KeyOrder order, const AlsoWanted& also) const {
  if (consistency.has_level()) {
    return UsageError("--level says how many members are asked, and --snapshot asks none");
  }
  if (consistency.has_token_file()) {
    return UsageError("--token-file has a node wait for writes, and --snapshot asks no node");
  }
  if (consistency.allows_behind()) {
    return UsageError("--allow-behind is about a node, and --snapshot asks none");
  }
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<SnapshotKeys> keys,
                        SnapshotKeys::Open(path_, request, order, absl::Now(), also));
  storage::PosixFileSystem disk;
  SLIP_ASSIGN_OR_RETURN(const node::SnapshotInfo info, node::ReadSnapshotInfo(&disk, path_));
  WarnIfIncomplete(info, error);
  if (const std::string loss = keys->LossInWords(); !loss.empty())
    error << "slipctl: warning: " << loss << "\n";
  return keys;
}

}  // namespace slipstream::cli
