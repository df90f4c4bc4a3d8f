// InspectKeyRun: a run of the key index as a report. Layout: docs/internals/key_index.md.
#ifndef SLIPSTREAM_CLI_INSPECT_INSPECT_KEY_RUN_H_
#define SLIPSTREAM_CLI_INSPECT_INSPECT_KEY_RUN_H_

#include "absl/status/statusor.h"
#include "cli/inspect/inspect_report.h"
#include "cli/inspect/inspect_source.h"

namespace slipstream::cli {

// Checks all blocks of a key run, its fences and the header's counts; lists its keys with
// options.records. A block that fails its checks is passed over; so is a damaged header, as long as
// it leads to fences that pass theirs. FAILED_PRECONDITION for a newer format, UNKNOWN if the file
// cannot be read.
absl::StatusOr<InspectReport> InspectKeyRun(const InspectSource& source,
                                            const InspectOptions& options);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_INSPECT_INSPECT_KEY_RUN_H_
