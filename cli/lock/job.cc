#include "cli/lock/job.h"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <initializer_list>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/lock/descendants.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

// A handler reaches nothing else.
volatile std::sig_atomic_t socket_of_job = -1;

// If the supervisor is gone, Await says so.
void Send(int socket, const JobOrder& order) {
  ::send(socket, &order, sizeof(order), MSG_NOSIGNAL | MSG_DONTWAIT);
}

// From the handler, so that a signal does not wait for a call to the cluster.
void PassOn(int signal, siginfo_t* origin, void* /*context*/) {
  const int error = errno;
  const bool is_typed = origin->si_code == SI_KERNEL && (signal == SIGINT || signal == SIGQUIT);
  Send(socket_of_job,
       {.kind = is_typed ? JobOrder::Kind::kSignalOfTerminal : JobOrder::Kind::kSignal,
        .signal = signal});
  errno = error;
}

void HandleBy(const struct sigaction& action) {
  for (const int signal : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2}) {
    struct sigaction present = {};
    ::sigaction(signal, nullptr, &present);
    // What nohup or a shell has this process ignore, the command ignores too.
    if (present.sa_handler != SIG_IGN) ::sigaction(signal, &action, nullptr);
  }
}

absl::Status CannotRun(int error) {
  return absl::UnknownError(absl::StrCat("cannot run the command: ", std::strerror(error)));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Job>> Job::Open(const JobOptions& options) {
  SLIP_RETURN_IF_ERROR(CheckProcessTable());
  std::vector<pid_t> strangers = ListDescendants();
  // If the supervisor dies, its children become this process's.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  // A parent may have left it ignored, and then no child has an exit status.
  std::signal(SIGCHLD, SIG_DFL);
  int sockets[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) != 0) {
    return CannotRun(errno);
  }
  const pid_t supervisor = ::fork();
  if (supervisor == 0) {
    ::close(sockets[0]);
    Supervise(options, sockets[1]);
  }
  const int error = errno;
  ::close(sockets[1]);
  if (supervisor < 0) {
    ::close(sockets[0]);
    return CannotRun(error);
  }
  socket_of_job = sockets[0];
  struct sigaction action = {};
  action.sa_sigaction = PassOn;
  action.sa_flags = SA_SIGINFO | SA_RESTART;
  HandleBy(action);
  return std::unique_ptr<Job>(new Job(supervisor, sockets[0], std::move(strangers)));
}

Job::~Job() {
  struct sigaction action = {};
  action.sa_handler = SIG_DFL;
  HandleBy(action);
  ::close(socket_);
  ::waitpid(supervisor_, nullptr, 0);
}

void Job::Start(uint64_t fencing_token, absl::Duration deadline) {
  Send(socket_,
       {.kind = JobOrder::Kind::kStart, .fencing_token = fencing_token, .deadline = deadline});
}

void Job::SetDeadline(absl::Duration deadline) {
  Send(socket_, {.kind = JobOrder::Kind::kSetDeadline, .deadline = deadline});
}

absl::StatusOr<std::optional<JobEnd>> Job::Await(absl::Duration until) {
  do {
    AwaitReadable({socket_}, until);
    JobEnd end;
    const ssize_t count = ::recv(socket_, &end, sizeof(end), MSG_DONTWAIT);
    if (count > 0) return end;
    if (count == 0 || errno != EAGAIN) {
      return absl::UnknownError(absl::StrCat(
          "the process that supervises the command has died; ",
          KillDescendants(strangers_) ? "the command was killed" : "the command may still run"));
    }
  } while (node::SteadyNow() < until);
  return std::nullopt;
}

}  // namespace slipstream::cli
