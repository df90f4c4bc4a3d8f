// snapshot verify: checks a snapshot on this machine, without a server.
#ifndef SLIPSTREAM_CLI_SNAPSHOT_VERIFY_ACTION_H_
#define SLIPSTREAM_CLI_SNAPSHOT_VERIFY_ACTION_H_

#include <memory>

#include "cli/terminal/action.h"

namespace slipstream::cli {

std::unique_ptr<Action> MakeVerifyAction();

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_SNAPSHOT_VERIFY_ACTION_H_
