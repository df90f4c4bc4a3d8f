#include "cli/snapshot_flag.h"

#include "absl/time/clock.h"
#include "base/arguments.h"
#include "cli/terminal/exit_code.h"

namespace slipstream::cli {

void SnapshotFlag::AddTo(CLI::App& command) {
  command.add_option("--snapshot", path_, "Read this snapshot, without a server")
      ->type_name("PATH")
      ->check(base::WhyNoValue);
}

absl::StatusOr<std::unique_ptr<SnapshotKeys>> SnapshotFlag::Open(
    const v1::ListRequest& request, const ConsistencyFlags& consistency, KeyOrder order) const {
  if (consistency.has_level()) {
    return UsageError("--level says how many members are asked, and --snapshot asks none");
  }
  if (consistency.has_token_file()) {
    return UsageError("--token-file has a node wait for writes, and --snapshot asks no node");
  }
  return SnapshotKeys::Open(path_, request, order, absl::Now());
}

}  // namespace slipstream::cli
