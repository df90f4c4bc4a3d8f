#include "cli/terminal/shell.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstring>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "cli/terminal/duration.h"
#include "cli/terminal/interrupt.h"

namespace slipstream::cli {
namespace {

// Reads the number of each group that begins, and an empty line when it is over. Its input ends
// with this process, however that ends.
constexpr char kGuard[] = R"(exec >/dev/null 2>&1; trap '' HUP INT TERM; running=; )"
                          R"(while read -r group; do running=$group; done; )"
                          R"([ -z "$running" ] || kill -s KILL -- "-$running")";

// A signal may go to any thread, and so interrupts no wait for a child: it is looked for, at pauses
// that grow with the time that the command has taken.
constexpr absl::Duration kLookPauseMin = absl::Microseconds(100);
constexpr absl::Duration kLookPauseMax = absl::Milliseconds(20);

absl::Status Fill(int descriptor, absl::string_view bytes) {
  for (size_t done = 0; done < bytes.size();) {
    const ssize_t count =
        ::pwrite(descriptor, bytes.data() + done, bytes.size() - done, static_cast<off_t>(done));
    if (count < 0 && errno != EINTR) return CannotRun(errno);
    if (count > 0) done += static_cast<size_t>(count);
  }
  return absl::OkStatus();
}

// Starts `command` as the leader of a new process group, which has its id.
absl::StatusOr<pid_t> Spawn(const std::string& command, std::vector<std::string> environment,
                            int input, int output = -1) {
  std::vector<std::string> arguments = {"sh", "-c", command};
  posix_spawn_file_actions_t actions;
  int error = ::posix_spawn_file_actions_init(&actions);
  if (error != 0) return CannotRun(error);
  posix_spawnattr_t attributes;
  pid_t child = 0;
  if (error = ::posix_spawnattr_init(&attributes); error == 0) {
    error = ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
    if (error == 0) error = ::posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
    for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) {
      if (error == 0 && output >= 0)
        error = ::posix_spawn_file_actions_adddup2(&actions, output, stream);
    }
    if (error == 0) {
      error = ::posix_spawn(&child, "/bin/sh", &actions, &attributes, PointersTo(arguments).data(),
                            PointersTo(environment).data());
    }
    ::posix_spawnattr_destroy(&attributes);
  }
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return CannotRun(error);
  return child;
}

// Makes `to` the foreground group of this process's terminal, if `from` is. Returns whether it did.
bool PassTerminal(pid_t from, pid_t to) {
  const int terminal = ::open("/dev/tty", O_RDONLY | O_CLOEXEC);
  if (terminal < 0) return false;
  // Else a process in the background is stopped for this.
  const auto before = std::signal(SIGTTOU, SIG_IGN);
  const bool is_passed = ::tcgetpgrp(terminal) == from && ::tcsetpgrp(terminal, to) == 0;
  std::signal(SIGTTOU, before);
  ::close(terminal);
  return is_passed;
}

// Sends `signal` to `group`, kills what is left of it after kCommandGrace, and waits for its end.
void EndGroup(pid_t group, int signal) {
  // The shell may end before its children, which then become this process's to wait for.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  ::kill(-group, signal);
  ::kill(-group, SIGCONT);
  for (absl::Duration left = kCommandGrace; left > absl::ZeroDuration(); left -= kLookPauseMax) {
    while (::waitpid(-group, nullptr, WNOHANG) > 0) {
    }
    if (::kill(-group, 0) != 0) return;
    absl::SleepFor(kLookPauseMax);
  }
  ::kill(-group, SIGKILL);
  while (::waitpid(-group, nullptr, 0) > 0) {
  }
}

absl::Status StatusOfEnd(int end) {
  if (WIFSIGNALED(end)) {
    return absl::UnknownError(absl::StrCat("the command was ended by signal ", WTERMSIG(end)));
  }
  if (WEXITSTATUS(end) == 0) return absl::OkStatus();
  return absl::UnknownError(absl::StrCat("the command exited with ", WEXITSTATUS(end)));
}

// Waits for the leader of `group`. A command that asks for the terminal, as for a password, gets
// it.
absl::Status Await(pid_t group, const Interrupt& interrupt, absl::Duration time_max) {
  bool has_terminal = false;
  absl::Duration waited;
  for (absl::Duration pause = kLookPauseMin; !interrupt.is_noted();
       pause = std::min(pause * 5 / 4, kLookPauseMax)) {
    int end = 0;
    const pid_t changed = ::waitpid(group, &end, WNOHANG | WUNTRACED);
    if (changed < 0) return CannotRun(errno);
    if (changed == 0 && waited >= time_max) {
      EndGroup(group, SIGTERM);
      return absl::UnknownError(
          absl::StrCat("the command was ended after ", DescribeDuration(time_max)));
    }
    if (changed == 0) {
      absl::SleepFor(pause);
      waited += pause;
    } else if (!WIFSTOPPED(end)) {
      return StatusOfEnd(end);
    } else if (has_terminal || WSTOPSIG(end) == SIGTTIN || WSTOPSIG(end) == SIGTTOU) {
      has_terminal = has_terminal || PassTerminal(::getpgrp(), group);
      if (!has_terminal) {
        EndGroup(group, SIGTERM);
        return absl::UnknownError("the command needs the terminal, but runs in the background");
      }
      ::kill(-group, SIGCONT);
    }
  }
  EndGroup(group, interrupt.signal());
  return absl::CancelledError("interrupted");
}

}  // namespace

absl::Status CannotRun(int error) {
  return absl::UnknownError(absl::StrCat("cannot run the command: ", std::strerror(error)));
}

std::vector<std::string> WithVariables(std::vector<std::string> entries,
                                       const std::map<std::string, std::string>& variables) {
  std::erase_if(entries, [&variables](const std::string& entry) {
    return variables.contains(entry.substr(0, entry.find('=')));
  });
  for (const auto& [name, value] : variables) entries.push_back(absl::StrCat(name, "=", value));
  return entries;
}

std::vector<char*> PointersTo(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

absl::StatusOr<std::unique_ptr<Shell>> Shell::Open(std::vector<std::string> environment) {
  std::signal(SIGCHLD, SIG_DFL);  // If the parent has ignored it, exit codes would be lost.
  // No pipe: writing to one whose reader is gone would end this process without a word.
  int sockets[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets) != 0) return CannotRun(errno);
  const absl::StatusOr<pid_t> guard = Spawn(kGuard, {}, sockets[0]);
  ::close(sockets[0]);
  if (guard.ok()) {
    return std::unique_ptr<Shell>(new Shell(std::move(environment), *guard, sockets[1]));
  }
  ::close(sockets[1]);
  return guard.status();
}

Shell::~Shell() {
  ::close(guard_socket_);
  ::waitpid(guard_, nullptr, 0);
}

absl::Status Shell::Run(const std::string& command,
                        const std::map<std::string, std::string>& variables,
                        absl::string_view input, absl::Duration time_max, int output) {
  // A pipe would break if the command did not read, and give it a part if this process died.
  const int descriptor = ::memfd_create("input", MFD_CLOEXEC);
  if (descriptor < 0) return CannotRun(errno);
  absl::Status status = Fill(descriptor, input);
  const Interrupt interrupt;
  const absl::StatusOr<pid_t> group =
      status.ok() ? Spawn(command, WithVariables(environment_, variables), descriptor, output)
                  : status;
  ::close(descriptor);
  status = group.status();
  if (group.ok()) {
    status = Guard(*group);
    if (status.ok()) {
      status = Await(*group, interrupt, time_max);
    } else {
      EndGroup(*group, SIGTERM);
    }
    PassTerminal(*group, ::getpgrp());
    status.Update(Guard(0));
  }
  interrupt.End();
  return status;
}

absl::Status Shell::Guard(pid_t group) {
  const std::string line = group == 0 ? "\n" : absl::StrCat(group, "\n");
  if (::send(guard_socket_, line.data(), line.size(), MSG_NOSIGNAL) >= 0) return absl::OkStatus();
  return absl::UnknownError("the process that would end the command with slipctl is gone");
}

}  // namespace slipstream::cli
