// accept-loss: gives up the records that a node has lost, and that no copy is left of.
#ifndef SLIPSTREAM_CLI_ACCEPT_LOSS_COMMAND_H_
#define SLIPSTREAM_CLI_ACCEPT_LOSS_COMMAND_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class AcceptLossCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  absl::StatusOr<ExitCode> Run(Session& session) const;

  std::string loss_id_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_ACCEPT_LOSS_COMMAND_H_
