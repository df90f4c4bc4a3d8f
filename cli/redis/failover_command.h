// failover: moves the Redis clients of a group to another of its nodes.
#ifndef SLIPSTREAM_CLI_REDIS_FAILOVER_COMMAND_H_
#define SLIPSTREAM_CLI_REDIS_FAILOVER_COMMAND_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/terminal/command_line.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class FailoverCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  absl::StatusOr<ExitCode> Run(Session& session) const;

  std::string successor_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_FAILOVER_COMMAND_H_
