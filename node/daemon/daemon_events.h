// DaemonEvents: what the daemon's main thread waits for: signals of the operator, and what other
// threads tell it.
#ifndef SLIPSTREAM_NODE_DAEMON_DAEMON_EVENTS_H_
#define SLIPSTREAM_NODE_DAEMON_DAEMON_EVENTS_H_

#include <array>

#include "absl/time/time.h"
#include "absl/types/optional.h"

namespace slipstream::node {

enum class DaemonEvent : char {
  kLeave,         // SIGTERM or SIGINT.
  kReload,        // SIGHUP.
  kOtherSignal,   // SIGUSR1 or SIGUSR2, which would end the process.
  kEngineFailed,  // This and the next one are told by Notify.
  kDrained,
  kReopen,  // Nobody tells this: the main thread finds that the store asks for it.
};

// Thread-safe, but for Await, which one thread calls.
class DaemonEvents {
 public:
  // Holds the signals back from the process. To be made before any other thread, which then do not
  // take them.
  DaemonEvents();
  ~DaemonEvents();
  DaemonEvents(const DaemonEvents&) = delete;
  DaemonEvents& operator=(const DaemonEvents&) = delete;

  void Notify(DaemonEvent event);

  // Waits for the next event and returns it, or nothing after `timeout`; what was notified comes
  // before signals.
  absl::optional<DaemonEvent> Await(absl::Duration timeout = absl::InfiniteDuration());

 private:
  int signal_fd_ = -1;
  std::array<int, 2> pipe_fds_ = {-1, -1};  // To read from, to write to: a byte an event.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_DAEMON_EVENTS_H_
