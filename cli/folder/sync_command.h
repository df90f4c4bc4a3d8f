// sync: keeps a folder equal to the keys of a prefix.
#ifndef SLIPSTREAM_CLI_FOLDER_SYNC_COMMAND_H_
#define SLIPSTREAM_CLI_FOLDER_SYNC_COMMAND_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/folder/sync_options.h"
#include "cli/terminal/command_line.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class SyncCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  absl::StatusOr<SyncOptions> ParseOptions() const;

  SyncOptions options_;
  std::string time_limit_text_;
  std::string quiet_time_text_;
  std::string mode_text_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_FOLDER_SYNC_COMMAND_H_
