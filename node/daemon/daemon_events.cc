#include "node/daemon/daemon_events.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <csignal>

#include "base/check.h"

namespace slipstream::node {

DaemonEvents::DaemonEvents() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2}) sigaddset(&signals, number);
  SLIP_CHECK(pthread_sigmask(SIG_BLOCK, &signals, nullptr) == 0);
  signal_fd_ = signalfd(-1, &signals, SFD_CLOEXEC);
  SLIP_CHECK(signal_fd_ >= 0);
  SLIP_CHECK(pipe2(pipe_fds_.data(), O_CLOEXEC) == 0);
}

DaemonEvents::~DaemonEvents() {
  close(signal_fd_);
  for (const int fd : pipe_fds_) close(fd);
}

void DaemonEvents::Notify(DaemonEvent event) {
  SLIP_CHECK(write(pipe_fds_[1], &event, sizeof(event)) == sizeof(event));
}

absl::optional<DaemonEvent> DaemonEvents::Await(absl::Duration timeout) {
  const int timeout_ms = timeout == absl::InfiniteDuration()
                             ? -1
                             : static_cast<int>(absl::ToInt64Milliseconds(timeout));
  std::array<pollfd, 2> fds = {pollfd{.fd = pipe_fds_[0], .events = POLLIN, .revents = 0},
                               pollfd{.fd = signal_fd_, .events = POLLIN, .revents = 0}};
  int ready_count = -1;
  while (ready_count < 0) ready_count = poll(fds.data(), fds.size(), timeout_ms);
  if (ready_count == 0) return absl::nullopt;
  if (fds[0].revents != 0) {
    DaemonEvent event = DaemonEvent::kLeave;
    SLIP_CHECK(read(pipe_fds_[0], &event, sizeof(event)) == sizeof(event));
    return event;
  }
  signalfd_siginfo signal = {};
  SLIP_CHECK(read(signal_fd_, &signal, sizeof(signal)) == sizeof(signal));
  if (signal.ssi_signo == SIGTERM || signal.ssi_signo == SIGINT) return DaemonEvent::kLeave;
  return signal.ssi_signo == SIGHUP ? DaemonEvent::kReload : DaemonEvent::kOtherSignal;
}

}  // namespace slipstream::node
