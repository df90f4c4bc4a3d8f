// snapshot save: has a running node save a snapshot on its own host.
#ifndef SLIPSTREAM_CLI_SNAPSHOT_SAVE_ACTION_H_
#define SLIPSTREAM_CLI_SNAPSHOT_SAVE_ACTION_H_

#include <memory>

#include "cli/terminal/action.h"

namespace slipstream::cli {

std::unique_ptr<Action> MakeSaveAction();

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SNAPSHOT_SAVE_ACTION_H_
