// The witness: a process in slipctl's process group, which tells whether a signal was sent to
// slipctl alone. The command is in that group too, so that it has the terminal. A signal to the
// group reaches it directly and must not be passed on, but a signal does not say to whom it was
// sent. So slipctl hands each signal to the witness, which looks whether it has got the same, and
// then tells the supervisor.
#ifndef SLIPSTREAM_CLI_LOCK_WITNESS_H_
#define SLIPSTREAM_CLI_LOCK_WITNESS_H_

#include <sys/types.h>

#include "absl/time/time.h"

namespace slipstream::cli {

// A message to the witness: slipctl has got a signal.
struct SignalNote {
  int signal = 0;
  pid_t sender = 0;   // 0 for the terminal, and for a process outside of this container.
  absl::Duration at;  // On the boot clock.
};

struct WitnessSockets {
  int notes = -1;   // Brings a SignalNote for each signal. The witness ends when it is closed.
  int orders = -1;  // Takes a JobOrder for each of them.
};

// Makes this process, just forked from `slipctl` while that had no threads, the witness.
[[noreturn]] void Witness(pid_t slipctl, const WitnessSockets& sockets);

}  // namespace slipstream::cli

#endif  // SLIPSTREAM_CLI_LOCK_WITNESS_H_
