// Reads the folder that slipctl apply is to store.
#ifndef SLIPSTREAM_CLI_FOLDER_SOURCE_FOLDER_H_
#define SLIPSTREAM_CLI_FOLDER_SOURCE_FOLDER_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/folder/declared_modes.h"

namespace slipstream::cli {

// Leaves out .git and what `patterns` name. Each is an Exclusion, or a path into `top` as a shell
// completes it. FAILED_PRECONDITION if the files are changing, as during a checkout; other errors
// as ReadFolder and SettleModes. `environment` is as in Session.
absl::StatusOr<Source> ReadSource(const std::string& top, const std::vector<std::string>& patterns,
                                  const std::vector<std::string>& environment);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_SOURCE_FOLDER_H_
