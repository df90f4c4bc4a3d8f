// Shows a check the staged folder at the path where the service will find it.
#ifndef SLIPSTREAM_CLI_FOLDER_CHECK_VIEW_H_
#define SLIPSTREAM_CLI_FOLDER_CHECK_VIEW_H_

#include <sys/stat.h>

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace slipstream::cli {

struct CheckView {
  std::string staged;
  std::string target;
  std::string current;  // A free path, at which the view has what is at `target` outside.
};

// Calls `run` on a thread with a mount namespace of its own, which the processes that it starts
// share. Does not call it if that fails, as it does without CAP_SYS_ADMIN.
absl::Status RunInView(const CheckView& view, absl::FunctionRef<void()> run);

// Returns whether an empty folder is one that stood in for an absent target during a check.
bool IsPlaceholder(const struct stat& facts);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_CHECK_VIEW_H_
