// snapshot restore: makes a new node's data directory of a snapshot, without a server.
#ifndef SLIPSTREAM_CLI_SNAPSHOT_RESTORE_ACTION_H_
#define SLIPSTREAM_CLI_SNAPSHOT_RESTORE_ACTION_H_

#include <memory>

#include "cli/terminal/action.h"

namespace slipstream::cli {

std::unique_ptr<Action> MakeRestoreAction();

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SNAPSHOT_RESTORE_ACTION_H_
