#include "cli/lock/witness.h"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <ctime>
#include <type_traits>

#include "cli/lock/supervisor.h"

namespace slipstream::cli {
namespace {

static_assert(std::is_trivially_copyable_v<SignalNote>);

// One sender's signals within this time count as one, as timeout(1) and systemd signal slipctl
// first and all others just after it. A signal to slipctl alone is passed on so much later.
constexpr absl::Duration kSameSignalSpan = absl::Milliseconds(100);

// Returns whether this process gets the signal of `note` too. One from another sender is left over
// from an earlier time.
bool GetsToo(const SignalNote& note) {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, note.signal);
  const timespec timeout = absl::ToTimespec(kSameSignalSpan);
  siginfo_t origin = {};
  while (true) {
    if (::sigtimedwait(&signals, &origin, &timeout) < 0) {
      if (errno != EINTR) return false;
    } else if (origin.si_pid == note.sender) {
      return true;
    }
  }
}

bool Repeats(const SignalNote& note, const SignalNote& earlier) {
  return note.signal == earlier.signal && note.sender == earlier.sender &&
         note.at - earlier.at < kSameSignalSpan;
}

}  // namespace

void Witness(pid_t slipctl, const WitnessSockets& sockets) {
  sigset_t signals;
  ::sigfillset(&signals);
  ::sigprocmask(SIG_SETMASK, &signals, nullptr);
  ::prctl(PR_SET_NAME, "lock-witness");
  // The supervisor learns of slipctl's death only when this process has closed their socket too.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  SignalNote last_witnessed;
  SignalNote note;
  while (::getppid() == slipctl && ::recv(sockets.notes, &note, sizeof(note), 0) > 0) {
    const bool is_witnessed = GetsToo(note);
    if (!is_witnessed && Repeats(note, last_witnessed)) continue;
    if (is_witnessed) last_witnessed = note;
    const JobOrder order{
        .kind = is_witnessed ? JobOrder::Kind::kWitnessedSignal : JobOrder::Kind::kSignal,
        .signal = note.signal,
        .sender = note.sender};
    ::send(sockets.orders, &order, sizeof(order), MSG_NOSIGNAL);
  }
  ::_exit(0);
}

}  // namespace slipstream::cli
