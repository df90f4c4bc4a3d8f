#include "cli/folder/first_process.h"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>

#include "base/check.h"

namespace slipstream::cli {

void ServeAsInitIfFirst() {
  constexpr int kSignalBase = 128;  // As a shell tells of a signal.
  if (::getpid() != 1) return;
  sigset_t awaited;
  sigset_t before;
  sigemptyset(&awaited);
  for (const int signal : {SIGCHLD, SIGHUP, SIGINT, SIGTERM}) sigaddset(&awaited, signal);
  std::signal(SIGCHLD, SIG_DFL);
  SLIP_CHECK(::pthread_sigmask(SIG_BLOCK, &awaited, &before) == 0);
  const pid_t child = ::fork();
  // Without a child it still works, and a container's runtime kills it in the end.
  if (child <= 0) return static_cast<void>(::pthread_sigmask(SIG_SETMASK, &before, nullptr));
  while (true) {
    const int signal = ::sigwaitinfo(&awaited, nullptr);
    if (signal > 0 && signal != SIGCHLD) ::kill(child, signal);
    int end = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &end, WNOHANG)) > 0;) {
      if (ended == child)
        std::_Exit(WIFEXITED(end) ? WEXITSTATUS(end) : kSignalBase + WTERMSIG(end));
    }
  }
}

}  // namespace slipstream::cli
