// failover: moves the Redis clients of a group to another of its nodes.
#ifndef SLIPSTREAM_CLI_REDIS_FAILOVER_COMMAND_H_
#define SLIPSTREAM_CLI_REDIS_FAILOVER_COMMAND_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/client/client.h"
#include "cli/terminal/command_line.h"
#include "slipstream/v1/admin.pb.h"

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

// Has the node of `seat`, which is about to be removed, hand over if it is the active one of a
// Redis group. Says what came of that. `client` is that of any member.
void MoveRedisClientsAway(const v1::ChangeMembersResponse::Seat& seat, Client& client,
                          Session& session);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_REDIS_FAILOVER_COMMAND_H_
