#include "cli/lock/supervisor.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fstream>
#include <set>
#include <type_traits>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "cli/lock/boot_clock.h"
#include "cli/lock/descendants.h"
#include "cli/terminal/shell.h"
#include "cli/terminal/text.h"

namespace slipstream::cli {
namespace {

static_assert(std::is_trivially_copyable_v<JobOrder>);
static_assert(std::is_trivially_copyable_v<JobEnd>);

// As a shell has them.
constexpr int kExitCannotRun = 126;
constexpr int kExitNoSuchProgram = 127;

// After the command and its filters, any other process has so long to end by itself. A filter that
// was only just forked does not look like one yet.
constexpr absl::Duration kSettleTime = absl::Seconds(1);

// Whom a signal has reached without being passed on.
enum class Reach { kSlipctl, kGroup, kAll };

bool IsSystemd(pid_t process) {
  std::string name;
  std::getline(std::ifstream(absl::StrCat("/proc/", process, "/comm")), name);
  // A hardened service does not see the first process.
  return name == "systemd" || (name.empty() && process == 1);
}

// Takes `signal` from this process's pending ones, and returns whether it was among them.
bool TakePending(int signal) {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, signal);
  const timespec no_wait = {};
  return ::sigtimedwait(&signals, nullptr, &no_wait) == signal;
}

// The supervisor has left the group, so who signals it too goes through a list of processes. That
// of systemd has all of a service. Any other may have only slipctl's own, as with `pkill -f`, and
// it is better to pass a signal on twice than to lose it.
Reach ReachOf(const JobOrder& order) {
  const bool has_come_here = TakePending(order.signal);
  if (order.kind == JobOrder::Kind::kSignal) return Reach::kSlipctl;
  if (!has_come_here) return Reach::kGroup;
  return IsSystemd(order.sender) ? Reach::kAll : Reach::kSlipctl;
}

// Says why `program` does not run, and returns the exit code for that.
int ReportCannotRun(const std::string& program, int error) {
  absl::FPrintF(stderr, "slipctl: cannot run %s: %s\n", Quote(program), std::strerror(error));
  return error == ENOENT ? kExitNoSuchProgram : kExitCannotRun;
}

void AwaitClosed(int pipe) {
  char unused = 0;
  while (::read(pipe, &unused, 1) > 0) {
  }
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
    if (is_over_) Linger();
    end_.has_left_processes = is_over_ && has_children_;
    if (end_.has_left_processes && !end_.has_cut_output && !IsDue()) EndWriters();
    if (has_children_) EndAll();
    return end_;
  }

 private:
  bool IsDue() const { return BootNow() >= deadline_ - options_.grace; }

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
    if (order.kind == JobOrder::Kind::kSetDeadline) return;
    if (order.kind == JobOrder::Kind::kStart) {
      if (!is_over_ && !IsDue()) Start(order.fencing_token);
    } else if (command_ != 0) {
      Deliver(order.signal, ReachOf(order));
    } else if (!is_over_) {
      Signaled(order.signal);
    }
  }

  // Sends `signal` to the command, or to what that has left, unless it has got there already.
  void Deliver(int signal, Reach reach) {
    if (signal == SIGTERM) reach_of_sigterm_ = std::max(reach_of_sigterm_, reach);
    for (const pid_t process : is_over_ ? ListDescendants() : std::vector{command_}) {
      if (!IsWithin(reach, process)) ::kill(process, signal);
    }
  }

  bool IsWithin(Reach reach, pid_t process) const {
    return reach == Reach::kAll || (reach == Reach::kGroup && ::getpgid(process) == group_);
  }

  void Start(uint64_t fencing_token) {
    const pid_t self = ::getpid();
    int gate[2];
    if (::pipe2(gate, O_CLOEXEC) != 0)
      return Exited(ReportCannotRun(options_.words.front(), errno));
    const pid_t child = ::fork();
    if (child == 0) {
      // The command begins only when the supervisor has left the group: ReachOf relies on that.
      ::close(gate[1]);
      AwaitClosed(gate[0]);
      BecomeCommand(self, fencing_token);
    }
    if (child < 0) Exited(ReportCannotRun(options_.words.front(), errno));
    command_ = std::max(child, 0);
    // The command stays in slipctl's process group, and so has the terminal as if it had been typed
    // there. What stops or kills that group must not reach this process.
    ::setsid();
    for (const int end : gate) ::close(end);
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
      if (filters_.contains(child) && WIFSIGNALED(status)) end_.has_cut_output = true;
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

  // Waits for what the command has left to end by itself. Meanwhile slipctl holds the lock.
  void Linger() {
    const absl::Duration linger_end = BootNow() + options_.linger;
    absl::Duration settled_at = BootNow() + kSettleTime;
    bool has_filters = false;
    while (has_children_) {
      const std::vector<pid_t> filters = ListFilters();
      filters_.insert(filters.begin(), filters.end());
      has_filters = !filters.empty();
      if (has_filters) settled_at = BootNow() + kSettleTime;
      const absl::Duration until = std::min({settled_at, linger_end, deadline_ - options_.grace});
      if (BootNow() >= until) break;
      Step(until);
    }
    if (!has_children_ || !has_filters) return;
    end_.has_cut_output = true;
    end_.is_overdue = IsDue();
  }

  // A helper in the background may hold the pipe of a filter open, so the helpers end first.
  void EndWriters() {
    const std::vector<pid_t> readers = ListPipeReaders();
    if (readers.empty()) return;
    for (const pid_t process : ListDescendants()) {
      if (std::find(readers.begin(), readers.end(), process) == readers.end()) Terminate(process);
    }
    Linger();
  }

  void Terminate(pid_t process) {
    // A process that is tidying up after a SIGTERM must not get a second one.
    const bool is_told =
        !terminated_.insert(process).second || IsWithin(reach_of_sigterm_, process);
    if (end_.is_overdue || !is_told) ::kill(process, SIGTERM);
    ::kill(process, SIGCONT);
  }

  void EndAll() {
    const absl::Duration grace_end = std::min(deadline_, BootNow() + options_.grace);
    const auto left = [&] { return std::min(grace_end, deadline_) - BootNow(); };
    if (left() > absl::ZeroDuration()) {
      for (const pid_t process : ListDescendants()) Terminate(process);
    }
    while (has_children_ && left() > absl::ZeroDuration()) Step(std::min(grace_end, deadline_));
    end_.has_survivors = has_children_ && !KillDescendants();
  }

  const JobOptions options_;
  const int socket_;
  const pid_t group_ = ::getpgrp();  // That of slipctl.
  sigset_t mask_of_command_;
  int child_signals_ = -1;
  absl::Duration deadline_ = absl::InfiniteDuration();
  pid_t command_ = 0;     // 0 before its start.
  bool is_over_ = false;  // The command has ended, or will never start.
  bool has_children_ = false;
  std::set<pid_t> filters_;  // All that were seen since the command's end.
  std::set<pid_t> terminated_;
  Reach reach_of_sigterm_ = Reach::kSlipctl;
  JobEnd end_;
};

}  // namespace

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
