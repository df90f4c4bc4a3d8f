// The supervisor: a process between slipctl and a command, which ends the command and all below it
// by a deadline. It is a process, so that it does so even if slipctl is stopped or killed. It knows
// no cluster. This is its side of the socket between the two; slipctl's is job.h.
#ifndef SLIPSTREAM_CLI_LOCK_SUPERVISOR_H_
#define SLIPSTREAM_CLI_LOCK_SUPERVISOR_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/time/time.h"

namespace slipstream::cli {

struct JobOptions {
  std::vector<std::string> words;        // The program, found as a shell would, and its arguments.
  std::vector<std::string> environment;  // Each NAME=VALUE. SLIPCTL_FENCING_TOKEN is added.
  absl::Duration grace;                  // From SIGTERM to SIGKILL.
  absl::Duration linger;                 // How long filters may outlast the command: descendants.h.
};

// A message to the supervisor. Both ends are one program, so it is sent as it is in memory.
struct JobOrder {
  enum class Kind {
    kStart,
    kSetDeadline,
    kSignal,           // It was sent to slipctl alone.
    kWitnessedSignal,  // It was sent to the witness too: witness.h.
  };
  Kind kind = Kind::kStart;
  int signal = 0;
  pid_t sender = 0;            // Of kWitnessedSignal.
  uint64_t fencing_token = 0;  // Of kStart.
  // Of kStart and kSetDeadline: when SIGKILL is due, on the boot clock.
  absl::Duration deadline;
};

// The supervisor's one message, when nothing runs any more.
struct JobEnd {
  // The command was ended for its deadline, or not started for it.
  bool is_overdue = false;
  // The signal that has ended the command, or has come before its start; else 0, and it has exited.
  int signal = 0;
  int exit_code = 0;
  bool has_left_processes = false;  // They have outlived the command, and were ended.
  bool has_cut_output = false;      // A filter that has outlived the command was killed.
  bool has_survivors = false;       // Some processes could not be killed.
};

// Makes this process, just forked from one without threads, the supervisor. It obeys the orders
// from `socket`; if that is closed, it kills at once.
[[noreturn]] void Supervise(const JobOptions& options, int socket);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_LOCK_SUPERVISOR_H_
