// Shell: runs commands of the user's, and sees to it that none outlives this process. Data reaches
// a command beside its text, so that no shell reads the data.
#ifndef SLIPSTREAM_CLI_TERMINAL_SHELL_H_
#define SLIPSTREAM_CLI_TERMINAL_SHELL_H_

#include <sys/types.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace slipstream::cli {

// How long a command has to end after a signal, before it is killed.
inline constexpr absl::Duration kCommandGrace = absl::Seconds(5);

// Returns the environment `entries`, each NAME=VALUE, with `variables` set.
std::vector<std::string> WithVariables(std::vector<std::string> entries,
                                       const std::map<std::string, std::string>& variables);

// Returns `words` as exec(3) takes them. They must outlive the result.
std::vector<char*> PointersTo(std::vector<std::string>& words);

absl::Status CannotRun(int error);  // `error` is an errno.

// Each command runs in a process group of its own. Not thread-safe.
class Shell {
 public:
  // Starts the guard, a process that kills the group of a running command if this process dies.
  // `environment` is that of the commands, each NAME=VALUE.
  static absl::StatusOr<std::unique_ptr<Shell>> Open(std::vector<std::string> environment);
  ~Shell();
  Shell(const Shell&) = delete;
  Shell& operator=(const Shell&) = delete;

  // Runs `command` with /bin/sh and waits for it. Its environment also has
  // `variables`, which hold no byte 0. Its standard input is `input`, which it need not read.
  // UNKNOWN, saying how it ended, unless it exits with 0. It is ended after about `time_max`.
  // What it prints goes to the descriptor `output`, unless that is negative.
  //
  // SIGINT and SIGTERM are passed on to its group, and end this process when that is gone. No
  // Interrupt may exist meanwhile.
  absl::Status Run(const std::string& command, const std::map<std::string, std::string>& variables,
                   absl::string_view input, absl::Duration time_max = absl::InfiniteDuration(),
                   int output = -1);

 private:
  Shell(std::vector<std::string> environment, pid_t guard, int guard_socket)
      : environment_(std::move(environment)), guard_(guard), guard_socket_(guard_socket) {}

  // Tells the guard which group runs; 0: none.
  absl::Status Guard(pid_t group);

  const std::vector<std::string> environment_;
  const pid_t guard_;
  const int guard_socket_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_TERMINAL_SHELL_H_
