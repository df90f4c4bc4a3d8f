// Finds out whether git is writing to a folder: it holds the file index.lock for a whole checkout.
#ifndef SLIPSTREAM_CLI_FOLDER_GIT_LOCK_H_
#define SLIPSTREAM_CLI_FOLDER_GIT_LOCK_H_

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace slipstream::cli {

// Returns when git holds no lock on the working tree that `folder` is in, or on a submodule of it.
// FAILED_PRECONDITION if a lock stays for some seconds. `environment` is as in Session.
absl::Status AwaitGit(const std::string& folder, const std::vector<std::string>& environment);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_GIT_LOCK_H_
