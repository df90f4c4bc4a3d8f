// watch: the changes of some keys as they happen, from whichever node is there. docs/watch.md.
#ifndef SLIPSTREAM_CLI_WATCH_COMMAND_H_
#define SLIPSTREAM_CLI_WATCH_COMMAND_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/range_flags.h"
#include "cli/terminal/command_line.h"
#include "cli/terminal/exit_code.h"
#include "cli/terminal/session.h"
#include "slipstream/v1/kv.pb.h"

namespace slipstream::cli {

// Holds the arguments. Not thread-safe.
class WatchCommand {
 public:
  // Adds the command to `line`, which this object must outlive.
  void Register(CommandLine& line);

 private:
  absl::StatusOr<ExitCode> Watch(Session& session) const;
  absl::StatusOr<v1::WatchRequest> ParseRequest() const;

  std::string key_;
  RangeFlags range_;
  bool present_ = false;
  bool expiry_ = false;
  bool no_start_over_ = false;
  bool allows_behind_ = false;
  std::string token_path_;
  std::string command_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_WATCH_COMMAND_H_
