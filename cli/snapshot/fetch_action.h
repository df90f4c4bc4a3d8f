// snapshot fetch: brings a snapshot of a running node to this machine, and prunes earlier ones.
#ifndef SLIPSTREAM_CLI_SNAPSHOT_FETCH_ACTION_H_
#define SLIPSTREAM_CLI_SNAPSHOT_FETCH_ACTION_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/client/backup_node.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class FetchAction {
 public:
  // Adds the action to the command `snapshot` of `line`, which this object must outlive.
  void Register(CommandLine& line, CLI::App& snapshot);

 private:
  absl::StatusOr<ExitCode> Run(Session& session) const;

  std::string directory_;
  std::string keep_;
  AllowBehindFlag allow_behind_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SNAPSHOT_FETCH_ACTION_H_
