// mirror: offers prefixes to edges, lists the edges, and resumes a mirror that has stopped.
#ifndef SLIPSTREAM_CLI_MIRROR_MIRROR_COMMAND_H_
#define SLIPSTREAM_CLI_MIRROR_MIRROR_COMMAND_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/mirror/prefix_flags.h"
#include "cli/terminal/command_line.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class MirrorCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  absl::StatusOr<ExitCode> Resume(Session& session) const;
  void RegisterAdd(CommandLine& line, CLI::App& mirror);
  void RegisterRemove(CommandLine& line, CLI::App& mirror);
  void RegisterResume(CommandLine& line, CLI::App& mirror);

  PrefixFlags prefixes_;
  std::string edge_name_;
  std::string resumed_prefix_;
  std::string bytes_max_;
  std::string preferred_;
  bool keep_ = false;
  bool all_ = false;
  bool keep_edge_ = false;
  bool yes_ = false;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_MIRROR_MIRROR_COMMAND_H_
