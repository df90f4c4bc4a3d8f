// snapshot revert: makes a range of the running cluster equal to a snapshot's. These are its flags;
// the work is in cli/revert.
#ifndef SLIPSTREAM_CLI_REVERT_ACTION_H_
#define SLIPSTREAM_CLI_REVERT_ACTION_H_

#include <memory>

#include "cli/terminal/action.h"

namespace slipstream::cli {

std::unique_ptr<Action> MakeRevertAction();

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REVERT_ACTION_H_
