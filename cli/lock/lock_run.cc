#include "cli/lock/lock_run.h"

#include <algorithm>
#include <csignal>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "base/status_macros.h"
#include "cli/client/classify.h"
#include "cli/client/client.h"
#include "cli/client/outcome.h"
#include "cli/lock/boot_clock.h"
#include "cli/lock/job.h"
#include "cli/lock/lock.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/shell.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

// Between two looks at a lock that is held; doubled after each.
constexpr absl::Duration kLookPauseMin = absl::Milliseconds(25);
constexpr absl::Duration kLookPauseMax = absl::Milliseconds(400);
// After a renewal or a release has failed.
constexpr absl::Duration kRetryPause = absl::Milliseconds(100);
constexpr absl::Duration kCallTimeoutMin = absl::Seconds(1);
// A shell adds the number of a signal to it.
constexpr int kExitOfSignal = 128;

// These three count from when the last renewal was sent. The last tenth of the time to live is for
// the kill to take effect, and for leaders whose clocks differ.
absl::Duration RenewalPeriod(absl::Duration ttl) { return ttl / 5; }
absl::Duration KillTime(absl::Duration ttl) { return ttl - ttl / 10; }
absl::Duration Grace(absl::Duration ttl) { return std::min(ttl / 5, kCommandGrace); }

// A node that is silent must leave time to ask another.
absl::Duration CallTimeout(absl::Duration ttl, const Session& session) {
  if (session.is_timeout_given) return session.timeout;
  return std::clamp(ttl / 5, kCallTimeoutMin, kSerialTimeout);
}

// Not thread-safe.
class LockRun {
 public:
  // `job` and `session` must outlive this object.
  LockRun(const LockOptions& options, std::unique_ptr<Client> client, Job* job, Session* session)
      : options_(options),
        lock_(options.name, options.ttl, std::move(client)),
        job_(*job),
        session_(*session) {}

  absl::StatusOr<JobEnd> Run() {
    const absl::StatusOr<std::optional<JobEnd>> interrupted = Acquire();
    if (!interrupted.ok() || interrupted->has_value()) {
      if (lock_.may_be_held()) Release();
      if (!interrupted.ok()) return interrupted.status();
      return **interrupted;
    }
    job_.Start(lock_.fencing_token(), lock_.renewed_at() + KillTime(options_.ttl));
    SLIP_ASSIGN_OR_RETURN(const JobEnd end, Hold());
    Finish(end);
    return end;
  }

 private:
  // Returns nothing when the lock is held, or the end of a job that a signal has called off.
  absl::StatusOr<std::optional<JobEnd>> Acquire() {
    const absl::Duration deadline = BootNow() + options_.wait;
    bool is_waiting = false;
    size_t failure_count = 0;
    for (absl::Duration pause = kLookPauseMin;; pause = std::min(2 * pause, kLookPauseMax)) {
      const absl::Status status = Take();
      if (status.ok()) return std::nullopt;
      const absl::Duration now = BootNow();
      if (absl::IsAborted(status)) {
        if (options_.wait == absl::ZeroDuration()) return status;
        if (now >= deadline) {
          return absl::DeadlineExceededError(
              absl::StrCat(status.message(), "; gave up after ", DescribeDuration(options_.wait)));
        }
        if (!std::exchange(is_waiting, true)) Say(absl::StrCat(status.message(), "; waiting"));
        failure_count = 0;
      } else if (!IsTransient(status) ||
                 (++failure_count >= attempts_max() && (!is_waiting || now >= deadline))) {
        return status;
      } else if (failure_count == attempts_max()) {
        Say(absl::StrCat(DescribeError(status), "; trying again"));
      }
      SLIP_ASSIGN_OR_RETURN(
          const std::optional<JobEnd> end,
          job_.Await(now < deadline ? std::min(now + pause, deadline) : now + pause));
      if (end.has_value()) return end;
    }
  }

  // A grant that has waited through an election may have used up its time to live. It is renewed,
  // so that the command does not begin just to be ended.
  absl::Status Take() {
    SLIP_RETURN_IF_ERROR(lock_.Take());
    return BootNow() < renewal_due() ? absl::OkStatus() : lock_.Take();
  }

  // Renews the lock until the job has ended.
  absl::StatusOr<JobEnd> Hold() {
    absl::Duration next = renewal_due();
    while (true) {
      SLIP_ASSIGN_OR_RETURN(const std::optional<JobEnd> end, job_.Await(next));
      if (end.has_value()) return *end;
      last_renewal_ = lock_.Renew();
      const absl::Duration deadline = lock_.renewed_at() + KillTime(options_.ttl);
      if (last_renewal_.ok()) {
        job_.SetDeadline(deadline);
        next = renewal_due();
      } else if (absl::IsAborted(last_renewal_)) {
        job_.SetDeadline(std::min(deadline, BootNow() + Grace(options_.ttl)));
        next = absl::InfiniteDuration();
      } else {
        next = BootNow() + kRetryPause;
      }
    }
  }

  // Says what was unusual about `end`, and releases the lock if that is due.
  void Finish(const JobEnd& end) {
    if (end.is_overdue && absl::IsAborted(last_renewal_)) {
      SayOfLock("is lost: its key was deleted, overwritten or has expired; the command was ended");
    } else if (end.is_overdue) {
      SayOfLock(absl::StrCat("was not renewed in time, so the command was ended",
                             last_renewal_.ok() ? "" : ": " + DescribeError(last_renewal_)));
    }
    if (end.has_survivors) {
      Say("some processes of the command cannot be killed, and go on without the lock");
    } else if (end.has_cut_output) {
      Say("the command's output may be incomplete: a process that still worked on it was ended; "
          "--linger gives such processes more time");
    } else if (end.has_left_processes) {
      Say("the command has left processes running; they were ended");
    }
    if (!end.is_overdue && !end.has_survivors && !Release()) {
      SayOfLock("was no longer held after the command had ended");
    }
  }

  // Returns false if the lock is known to have been lost before.
  bool Release() {
    absl::Status status = lock_.Release();
    if (absl::IsAborted(status)) return false;
    for (size_t count = 1; IsTransient(status) && count < attempts_max(); ++count) {
      absl::SleepFor(kRetryPause);
      status = lock_.Release();
    }
    // An attempt with an unknown outcome may have released it.
    if (!status.ok() && !absl::IsAborted(status)) {
      SayOfLock(absl::StrCat("may be held until its time to live ends: ", DescribeError(status)));
    }
    return true;
  }

  absl::Duration renewal_due() const { return lock_.renewed_at() + RenewalPeriod(options_.ttl); }
  // Each endpoint is asked, and a lone one gets a second chance.
  size_t attempts_max() const { return session_.nodes.endpoints.size() + 1; }

  void Say(absl::string_view message) const {
    session_.error << absl::StrCat("slipctl: ", message, "\n");
  }
  void SayOfLock(absl::string_view message) const {
    Say(absl::StrCat("the lock ", Quote(options_.name), " ", message));
  }

  const LockOptions options_;
  Lock lock_;
  Job& job_;
  Session& session_;
  absl::Status last_renewal_;
};

absl::StatusOr<JobEnd> RunJob(const LockOptions& options, Session& session) {
  // Before the connection, which starts threads.
  SLIP_ASSIGN_OR_RETURN(const std::unique_ptr<Job> job,
                        Job::Open({.words = options.command,
                                   .environment = session.environment,
                                   .grace = Grace(options.ttl),
                                   .linger = options.linger}));
  SLIP_ASSIGN_OR_RETURN(const Consistency serial, Consistency::Open(v1::LEVEL_SERIAL, ""));
  SLIP_ASSIGN_OR_RETURN(std::unique_ptr<Client> client,
                        Client::Connect(session.nodes, CallTimeout(options.ttl, session), serial));
  return LockRun(options, std::move(client), job.get(), &session).Run();
}

}  // namespace

absl::StatusOr<ExitCode> RunUnderLock(const LockOptions& options, Session& session) {
  SLIP_ASSIGN_OR_RETURN(const JobEnd end, RunJob(options, session));
  if (end.is_overdue) return ExitCode::kLockLost;
  if (end.has_cut_output && end.signal == 0 && end.exit_code == 0) return ExitCode::kError;
  if (end.signal == 0) return static_cast<ExitCode>(end.exit_code);
  // A shell leaves a loop at Ctrl-C, and systemd takes a stop for clean, only if it sees the
  // signal.
  if (end.signal == SIGHUP || end.signal == SIGINT || end.signal == SIGTERM) std::raise(end.signal);
  return static_cast<ExitCode>(kExitOfSignal + end.signal);
}

}  // namespace slipstream::cli
