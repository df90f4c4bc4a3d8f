// One run of slipctl sync: when it looks at the keys, tells of trouble, and tries again. What users
// may rely on: docs/folders.md.
#ifndef SLIPSTREAM_CLI_FOLDER_SYNC_RUN_H_
#define SLIPSTREAM_CLI_FOLDER_SYNC_RUN_H_

#include "absl/status/status.h"
#include "cli/folder/sync_options.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// Unless it is to run once, it returns only an error that waiting cannot mend.
absl::Status Sync(const SyncOptions& options, Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_SYNC_RUN_H_
