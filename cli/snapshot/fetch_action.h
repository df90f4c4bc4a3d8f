// snapshot fetch: brings a snapshot of a running node to this machine, and prunes earlier ones.
#ifndef SLIPSTREAM_CLI_SNAPSHOT_FETCH_ACTION_H_
#define SLIPSTREAM_CLI_SNAPSHOT_FETCH_ACTION_H_

#include <memory>

#include "cli/terminal/action.h"

namespace slipstream::cli {

std::unique_ptr<Action> MakeFetchAction();

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SNAPSHOT_FETCH_ACTION_H_
