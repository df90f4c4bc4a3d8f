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

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "cli/lock/supervisor.h"

namespace slipstream::cli {

// While one exists, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1 and SIGUSR2 go to its command; before
// the start they end the job. There may be one at a time. All times are of the steady clock. Not
// thread-safe.
class Job {
 public:
  // Forks the supervisor, so this process must not have threads yet. The command will have the
  // descriptors of this moment.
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
  Job(pid_t supervisor, int socket, std::vector<pid_t> strangers)
      : supervisor_(supervisor), socket_(socket), strangers_(std::move(strangers)) {}

  const pid_t supervisor_;
  const int socket_;
  // What was below this process before: a shell leaves its children to the program that it becomes.
  const std::vector<pid_t> strangers_;
};

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_LOCK_JOB_H_
