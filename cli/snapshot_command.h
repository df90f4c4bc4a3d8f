// snapshot: the command whose actions make, show and use snapshots. Each is a file of its own.
#ifndef SLIPSTREAM_CLI_SNAPSHOT_COMMAND_H_
#define SLIPSTREAM_CLI_SNAPSHOT_COMMAND_H_

#include "cli/terminal/command_line.h"

namespace slipstream::cli {

void RegisterSnapshotCommand(CommandLine& line);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SNAPSHOT_COMMAND_H_
