// The file `members` as a report. Layout: docs/internals/epochs.md.
#ifndef SLIPSTREAM_CLI_INSPECT_INSPECT_MEMBERS_H_
#define SLIPSTREAM_CLI_INSPECT_INSPECT_MEMBERS_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "cli/inspect/inspect_report.h"
#include "cli/inspect/inspect_source.h"

namespace slipstream::cli {

inline constexpr uint64_t kMembersMagic = 0x424d454d50494c53;  // "SLIPMEMB"

// UNKNOWN if the file cannot be read.
absl::StatusOr<InspectReport> InspectMembers(const InspectSource& source,
                                             const InspectOptions& options);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_INSPECT_INSPECT_MEMBERS_H_
