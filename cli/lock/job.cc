#include "cli/lock/job.h"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <initializer_list>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "cli/lock/boot_clock.h"
#include "cli/lock/descendants.h"
#include "cli/lock/witness.h"
#include "cli/terminal/shell.h"

namespace slipstream::cli {
namespace {

// A handler reaches nothing else.
volatile std::sig_atomic_t socket_to_supervisor = -1;
volatile std::sig_atomic_t socket_to_witness = -1;

// Returns false if the other process is gone. Of the supervisor, Await says so.
template <typename Message>
bool Send(int socket, const Message& message) {
  return ::send(socket, &message, sizeof(message), MSG_NOSIGNAL | MSG_DONTWAIT) > 0;
}

// From the handler, so that a signal does not wait for a call to the cluster.
void PassOn(int signal, siginfo_t* origin, void* /*context*/) {
  const int error = errno;
  const SignalNote note{.signal = signal, .sender = origin->si_pid, .at = BootNow()};
  if (!Send(socket_to_witness, note)) {
    Send(socket_to_supervisor, JobOrder{.kind = JobOrder::Kind::kSignal, .signal = signal});
  }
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

}  // namespace

Job::Helper::~Helper() {
  if (process == 0) return;
  ::close(socket);
  ::waitpid(process, nullptr, 0);
}

absl::Status Job::Helper::Fork(absl::FunctionRef<void(int socket)> become) {
  int sockets[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sockets) != 0) {
    return CannotRun(errno);
  }
  const pid_t child = ::fork();
  if (child == 0) {
    ::close(sockets[0]);
    become(sockets[1]);
  }
  const int error = errno;
  ::close(sockets[1]);
  if (child < 0) {
    ::close(sockets[0]);
    return CannotRun(error);
  }
  process = child;
  socket = sockets[0];
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<Job>> Job::Open(const JobOptions& options) {
  SLIP_RETURN_IF_ERROR(CheckProcessTable());
  std::unique_ptr<Job> job(new Job(ListDescendants()));
  // If the supervisor dies, its children become this process's.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  // A parent may have left it ignored, and then no child has an exit status.
  std::signal(SIGCHLD, SIG_DFL);
  const pid_t self = ::getpid();
  SLIP_RETURN_IF_ERROR(job->supervisor_.Fork([&](int socket) { Supervise(options, socket); }));
  SLIP_RETURN_IF_ERROR(job->witness_.Fork(
      [&](int socket) { Witness(self, {.notes = socket, .orders = job->supervisor_.socket}); }));
  socket_to_supervisor = job->supervisor_.socket;
  socket_to_witness = job->witness_.socket;
  struct sigaction action = {};
  action.sa_sigaction = PassOn;
  action.sa_flags = SA_SIGINFO | SA_RESTART;
  HandleBy(action);
  return job;
}

Job::~Job() {
  struct sigaction action = {};
  action.sa_handler = SIG_DFL;
  HandleBy(action);
}

void Job::Start(uint64_t fencing_token, absl::Duration deadline) {
  Send(supervisor_.socket,
       JobOrder{
           .kind = JobOrder::Kind::kStart, .fencing_token = fencing_token, .deadline = deadline});
}

void Job::SetDeadline(absl::Duration deadline) {
  Send(supervisor_.socket, JobOrder{.kind = JobOrder::Kind::kSetDeadline, .deadline = deadline});
}

absl::StatusOr<std::optional<JobEnd>> Job::Await(absl::Duration until) {
  do {
    AwaitReadable({supervisor_.socket}, until);
    JobEnd end;
    const ssize_t count = ::recv(supervisor_.socket, &end, sizeof(end), MSG_DONTWAIT);
    if (count > 0) return end;
    if (count == 0 || errno != EAGAIN) {
      return absl::UnknownError(absl::StrCat(
          "the process that supervises the command has died; ",
          KillDescendants(strangers_) ? "the command was killed" : "the command may still run"));
    }
  } while (BootNow() < until);
  return std::nullopt;
}

}  // namespace slipstream::cli
