#include "cli/inspect/inspect_backup.h"

#include "base/status_macros.h"
#include "cli/terminal/text.h"
#include "node/backup/origin_file.h"
#include "node/files/restored_file.h"

namespace slipstream::cli {

absl::StatusOr<InspectReport> InspectOrigin(const InspectSource& source) {
  InspectReport report{.kind = "origin", .file_bytes = source.size()};
  SLIP_ASSIGN_OR_RETURN(const auto file, DecodeSealed(source, node::DecodeOriginFile, report));
  if (!file.has_value()) return report;
  report.header = {{"cluster_id", ValueIf(file->cluster_id != 0, InspectId(file->cluster_id))},
                   {"host_name", Escape(file->host_name)},
                   {"endpoint", Escape(file->endpoint)},
                   {"problem", ValueIf(!file->problem.empty(), Escape(file->problem))}};
  return report;
}

absl::StatusOr<InspectReport> InspectRestored(const InspectSource& source) {
  InspectReport report{.kind = "restored", .file_bytes = source.size()};
  SLIP_ASSIGN_OR_RETURN(const auto file, DecodeSealed(source, node::DecodeRestoredFile, report));
  if (!file.has_value()) return report;
  report.header = {{"snapshot_at_ms", file->snapshot_at_ms},
                   {"snapshot_hlc", InspectId(file->snapshot_hlc)},
                   {"restored_at_ms", file->restored_at_ms},
                   {"ends_at_ms", ValueIf(file->ends_at_ms != 0, file->ends_at_ms)},
                   {"deleted_key_count", file->deleted_key_count},
                   {"replaced_key_count", file->replaced_key_count}};
  return report;
}

}  // namespace slipstream::cli
