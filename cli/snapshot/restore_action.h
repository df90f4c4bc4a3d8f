// snapshot restore: makes a new node's data directory of a snapshot, without a server.
#ifndef SLIPSTREAM_CLI_SNAPSHOT_RESTORE_ACTION_H_
#define SLIPSTREAM_CLI_SNAPSHOT_RESTORE_ACTION_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class RestoreAction {
 public:
  // Adds the action to the command `snapshot` of `line`, which this object must outlive.
  void Register(CommandLine& line, CLI::App& snapshot);

 private:
  absl::StatusOr<ExitCode> Run(Session& session) const;

  std::string path_;
  std::string data_directory_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SNAPSHOT_RESTORE_ACTION_H_
