// rollout: tells which hosts run which version of a folder.
#ifndef SLIPSTREAM_CLI_FOLDER_ROLLOUT_COMMAND_H_
#define SLIPSTREAM_CLI_FOLDER_ROLLOUT_COMMAND_H_

#include <string>

#include "absl/status/status.h"
#include "cli/rollout/rollout_run.h"
#include "cli/terminal/command_line.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class RolloutCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  absl::Status Run(Session& session);

  RolloutGoal goal_;
  bool waits_ = false;
  std::string forgotten_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_ROLLOUT_COMMAND_H_
