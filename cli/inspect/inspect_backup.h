// The files `origin` of a snapshot and `restored` of a data directory as reports. Layout:
// docs/internals/storage_format.md.
#ifndef SLIPSTREAM_CLI_INSPECT_INSPECT_BACKUP_H_
#define SLIPSTREAM_CLI_INSPECT_INSPECT_BACKUP_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "cli/inspect/inspect_report.h"
#include "cli/inspect/inspect_source.h"

namespace slipstream::cli {

inline constexpr uint64_t kOriginMagic = 0x4749524f50494c53;    // "SLIPORIG"
inline constexpr uint64_t kRestoredMagic = 0x5453455250494c53;  // "SLIPREST"

// UNKNOWN if the file cannot be read.
absl::StatusOr<InspectReport> InspectOrigin(const InspectSource& source);
absl::StatusOr<InspectReport> InspectRestored(const InspectSource& source);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_INSPECT_INSPECT_BACKUP_H_
