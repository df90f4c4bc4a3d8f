#include "cli/lock/supervisor.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <type_traits>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/lock/descendants.h"
#include "cli/terminal/shell.h"
#include "cli/terminal/text.h"
#include "node/threads/real_clock.h"

namespace slipstream::cli {
namespace {

static_assert(std::is_trivially_copyable_v<JobOrder>);
static_assert(std::is_trivially_copyable_v<JobEnd>);

// As a shell has them.
constexpr int kExitCannotRun = 126;
constexpr int kExitNoSuchProgram = 127;

// Says why `program` does not run, and returns the exit code for that.
int ReportCannotRun(const std::string& program, int error) {
  absl::FPrintF(stderr, "slipctl: cannot run %s: %s\n", Quote(program), std::strerror(error));
  return error == ENOENT ? kExitNoSuchProgram : kExitCannotRun;
}

// Not thread-safe; the process has one thread.
class Supervisor {
 public:
  Supervisor(const JobOptions& options, int socket) : options_(options), socket_(socket) {
    sigset_t signals;
    ::sigfillset(&signals);
    ::sigprocmask(SIG_SETMASK, &signals, &mask_of_command_);
    ::sigemptyset(&signals);
    ::sigaddset(&signals, SIGCHLD);
    child_signals_ = ::signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    if (child_signals_ < 0) Exited(ReportCannotRun(options_.words.front(), errno));
  }

  JobEnd Run() {
    while (!is_over_ && !IsDue()) Step(deadline_ - options_.grace);
    end_.is_overdue = !is_over_;
    end_.has_left_processes = is_over_ && has_children_;
    if (has_children_) EndAll();
    return end_;
  }

 private:
  bool IsDue() const { return node::SteadyNow() >= deadline_ - options_.grace; }

  // Takes what has happened, and waits for it until `until` at most.
  void Step(absl::Duration until) {
    AwaitReadable({socket_, child_signals_}, until);
    JobOrder order;
    ssize_t count = 0;
    while ((count = ::recv(socket_, &order, sizeof(order), MSG_DONTWAIT)) > 0) Obey(order);
    if (count == 0 || errno != EAGAIN) deadline_ = -absl::InfiniteDuration();
    Reap();
  }

  void Obey(const JobOrder& order) {
    if (order.kind == JobOrder::Kind::kStart || order.kind == JobOrder::Kind::kSetDeadline) {
      deadline_ = order.deadline;
    }
    if (is_over_ || order.kind == JobOrder::Kind::kSetDeadline) return;
    if (order.kind == JobOrder::Kind::kStart) {
      if (!IsDue()) Start(order.fencing_token);
    } else if (command_ == 0) {
      Signaled(order.signal);
    } else if (order.kind == JobOrder::Kind::kSignal) {
      ::kill(command_, order.signal);
    }
  }

  void Start(uint64_t fencing_token) {
    const pid_t self = ::getpid();
    const pid_t child = ::fork();
    if (child < 0) return Exited(ReportCannotRun(options_.words.front(), errno));
    if (child == 0) BecomeCommand(self, fencing_token);
    command_ = child;
    // The command stays in slipctl's process group, and so has the terminal as if it had been typed
    // there. What stops or kills that group must not reach this process.
    ::setsid();
  }

  [[noreturn]] void BecomeCommand(pid_t supervisor, uint64_t fencing_token) const {
    // For when slipctl and the supervisor are killed together.
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != supervisor) ::_exit(kExitCannotRun);
    std::vector<std::string> words = options_.words;
    std::vector<std::string> environment = WithVariables(
        options_.environment, {{"SLIPCTL_FENCING_TOKEN", absl::StrCat(fencing_token)}});
    const std::vector<char*> arguments = PointersTo(words);
    const std::vector<char*> variables = PointersTo(environment);
    ::sigprocmask(SIG_SETMASK, &mask_of_command_, nullptr);
    ::execvpe(arguments.front(), arguments.data(), variables.data());
    ::_exit(ReportCannotRun(words.front(), errno));
  }

  void Reap() {
    signalfd_siginfo unused;
    while (::read(child_signals_, &unused, sizeof(unused)) > 0) {
    }
    int status = 0;
    pid_t child = 0;
    while ((child = ::waitpid(-1, &status, WNOHANG)) > 0) {
      if (child != command_ || is_over_) continue;
      WIFSIGNALED(status) ? Signaled(WTERMSIG(status)) : Exited(WEXITSTATUS(status));
    }
    has_children_ = child == 0;
  }

  void Exited(int code) {
    is_over_ = true;
    end_.exit_code = code;
  }

  void Signaled(int signal) {
    is_over_ = true;
    end_.signal = signal;
  }

  void EndAll() {
    const absl::Duration grace_end = std::min(deadline_, node::SteadyNow() + options_.grace);
    const auto left = [&] { return std::min(grace_end, deadline_) - node::SteadyNow(); };
    if (left() > absl::ZeroDuration()) {
      for (const pid_t process : ListDescendants()) {
        ::kill(process, SIGTERM);
        ::kill(process, SIGCONT);
      }
    }
    while (has_children_ && left() > absl::ZeroDuration()) Step(std::min(grace_end, deadline_));
    end_.has_survivors = has_children_ && !KillDescendants();
  }

  const JobOptions options_;
  const int socket_;
  sigset_t mask_of_command_;
  int child_signals_ = -1;
  absl::Duration deadline_ = absl::InfiniteDuration();
  pid_t command_ = 0;     // 0 before its start.
  bool is_over_ = false;  // The command has ended, or will never start.
  bool has_children_ = false;
  JobEnd end_;
};

}  // namespace

void AwaitReadable(const std::vector<int>& descriptors, absl::Duration deadline) {
  std::vector<pollfd> waits;
  for (const int descriptor : descriptors) waits.push_back({.fd = descriptor, .events = POLLIN});
  const timespec timeout = absl::ToTimespec(
      std::clamp(deadline - node::SteadyNow(), absl::ZeroDuration(), absl::Hours(1)));
  ::ppoll(waits.data(), waits.size(), &timeout, nullptr);
}

void Supervise(const JobOptions& options, int socket) {
  // Who kills slipctl by its name is not to hit this process too.
  ::prctl(PR_SET_NAME, "lock-supervisor");
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  const JobEnd end = Supervisor(options, socket).Run();
  ::send(socket, &end, sizeof(end), MSG_NOSIGNAL);
  // To close a socket with unread orders would reset it, and slipctl would read that first.
  ::shutdown(socket, SHUT_RD);
  JobOrder unused;
  while (::recv(socket, &unused, sizeof(unused), MSG_DONTWAIT) > 0) {
  }
  ::_exit(0);
}

}  // namespace slipstream::cli
