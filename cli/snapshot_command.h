// snapshot: the command whose actions make, show and use snapshots. Each is a file of its own.
#ifndef SLIPSTREAM_CLI_SNAPSHOT_COMMAND_H_
#define SLIPSTREAM_CLI_SNAPSHOT_COMMAND_H_

#include "cli/revert_action.h"
#include "cli/snapshot/fetch_action.h"
#include "cli/snapshot/list_action.h"
#include "cli/snapshot/restore_action.h"
#include "cli/snapshot/save_action.h"
#include "cli/snapshot/verify_action.h"
#include "cli/terminal/command_line.h"

namespace slipstream::cli {

// Holds the actions. Not thread-safe.
class SnapshotCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  FetchAction fetch_;
  SaveAction save_;
  ListAction list_;
  VerifyAction verify_;
  RevertAction revert_;
  RestoreAction restore_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SNAPSHOT_COMMAND_H_
