// snapshot list: shows the snapshots in a directory of this machine.
#ifndef SLIPSTREAM_CLI_SNAPSHOT_LIST_ACTION_H_
#define SLIPSTREAM_CLI_SNAPSHOT_LIST_ACTION_H_

#include <memory>

#include "cli/terminal/action.h"

namespace slipstream::cli {

std::unique_ptr<Action> MakeListAction();

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SNAPSHOT_LIST_ACTION_H_
