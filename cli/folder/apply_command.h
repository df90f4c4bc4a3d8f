// apply: makes the keys of a prefix equal to the files of a folder.
#ifndef SLIPSTREAM_CLI_FOLDER_APPLY_COMMAND_H_
#define SLIPSTREAM_CLI_FOLDER_APPLY_COMMAND_H_

#include "cli/folder/apply_run.h"
#include "cli/terminal/command_line.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class ApplyCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  ApplyOptions options_;
  bool yes_ = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_APPLY_COMMAND_H_
