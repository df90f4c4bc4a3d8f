// Job: a command of the user's and all processes below it, which run until a deadline at most, and
// do not outlive this process. The supervisor sees to that: supervisor.h.
#ifndef SLIPSTREAM_CLI_LOCK_JOB_H_
#define SLIPSTREAM_CLI_LOCK_JOB_H_

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/lock/supervisor.h"

namespace slipstream::cli {

// While one exists, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1 and SIGUSR2 go to its command, unless
// their sender has reached that too; before the start they end the job. There may be one at a time.
// All times are of the boot clock. Not thread-safe.
class Job {
 public:
  // Forks the supervisor and the witness, so this process must not have threads yet. The command
  // will have the descriptors of this moment.
  static absl::StatusOr<std::unique_ptr<Job>> Open(const JobOptions& options);
  // Kills what still runs.
  ~Job();
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  // All processes get SIGKILL at `deadline`, and SIGTERM JobOptions::grace before that. After
  // SIGTERM a later deadline is of no use.
  void Start(uint64_t fencing_token, absl::Duration deadline);
  void SetDeadline(absl::Duration deadline);

  // Returns how the job has ended; nothing if it has not by `until`. UNKNOWN if the supervisor has
  // died; the processes have then been killed. Not to be called again after either.
  absl::StatusOr<std::optional<JobEnd>> Await(absl::Duration until);

 private:
  // A child of this process, which ends when the socket between the two is closed.
  struct Helper {
    // Closes the socket, and waits for the child.
    ~Helper();
    // The child calls `become` with its end of the socket, and must not return from it.
    absl::Status Fork(absl::FunctionRef<void(int socket)> become);

    pid_t process = 0;
    int socket = -1;
  };

  explicit Job(std::vector<pid_t> strangers) : strangers_(std::move(strangers)) {}

  Helper supervisor_;
  // It must end before the supervisor, whose socket it has too.
  Helper witness_;
  // What was below this process before: a shell leaves its children to the program that it becomes.
  const std::vector<pid_t> strangers_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_LOCK_JOB_H_
