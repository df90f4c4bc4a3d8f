// lock: runs a command while it holds a lock of the cluster. The work is in cli/lock.
#ifndef SLIPSTREAM_CLI_LOCK_COMMAND_H_
#define SLIPSTREAM_CLI_LOCK_COMMAND_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class LockCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  absl::StatusOr<ExitCode> Run(Session& session) const;

  std::string name_;
  std::string ttl_text_ = "15s";
  std::string wait_text_;
  std::string linger_text_ = "1m";
  bool no_wait_ = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_LOCK_COMMAND_H_
