// diff: which keys differ between two nodes, or a node and a snapshot.
#ifndef SLIPSTREAM_CLI_DIFF_COMMAND_H_
#define SLIPSTREAM_CLI_DIFF_COMMAND_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class DiffCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  absl::StatusOr<ExitCode> Diff(Session& session) const;

  std::string a_;
  std::string b_;
  bool allows_behind_ = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_DIFF_COMMAND_H_
