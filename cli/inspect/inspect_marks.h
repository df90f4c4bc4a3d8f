// The file `marks` as a report. Layout: docs/internals/replication.md.
#ifndef SLIPSTREAM_CLI_INSPECT_INSPECT_MARKS_H_
#define SLIPSTREAM_CLI_INSPECT_INSPECT_MARKS_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "cli/inspect/inspect_report.h"
#include "cli/inspect/inspect_source.h"
#include "gossip/marks/token.h"

namespace slipstream::cli {

inline constexpr uint64_t kMarksMagic = 0x4b52414d50494c53;  // "SLIPMARK"

// UNKNOWN if the file cannot be read.
absl::StatusOr<InspectReport> InspectMarks(const InspectSource& source,
                                           const InspectOptions& options);

// Returns a list `name` with a row for each of `versions`, up to `limit`.
InspectTable VersionsTable(const std::string& name, const gossip::Token& versions, uint64_t limit);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_INSPECT_INSPECT_MARKS_H_
