// snapshot revert: makes a range of the running cluster equal to a snapshot's. These are its flags;
// the work is in cli/revert.
#ifndef SLIPSTREAM_CLI_REVERT_ACTION_H_
#define SLIPSTREAM_CLI_REVERT_ACTION_H_

#include "absl/status/statusor.h"
#include "cli/consistency_flags.h"
#include "cli/range_flags.h"
#include "cli/revert/revert_run.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class RevertAction {
 public:
  // Adds the action to the command `snapshot` of `line`, which this object must outlive.
  void Register(CommandLine& line, CLI::App& snapshot);

 private:
  absl::StatusOr<ExitCode> Run(Session& session) const;

  RevertOptions options_;
  RangeFlags range_;
  bool yes_ = false;
  ConsistencyFlags consistency_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REVERT_ACTION_H_
