// member: lists the members of the epoch, and adds, removes and replaces them.
#ifndef SLIPSTREAM_CLI_MEMBER_COMMAND_H_
#define SLIPSTREAM_CLI_MEMBER_COMMAND_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/admin.pb.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class MemberCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  absl::StatusOr<ExitCode> Run(Session& session) const;
  // Returns the change that the arguments ask for, or an error of usage.
  absl::StatusOr<v1::ChangeMembersRequest> ParseChange() const;

  std::string action_;
  std::vector<std::string> arguments_;
  bool non_voter_ = false;
  bool force_ = false;
  bool yes_ = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MEMBER_COMMAND_H_
