// ServiceManager: tells systemd how far the daemon is, by the datagrams of sd_notify(3). They are
// sent without libsystemd, so that the program also runs where that is missing.
#ifndef SLIPSTREAM_NODE_DAEMON_SERVICE_MANAGER_H_
#define SLIPSTREAM_NODE_DAEMON_SERVICE_MANAGER_H_

#include <functional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace slipstream::node {

// Returns how long something has been at work; the same again for as long as it is stuck.
using WorkClock = std::function<absl::Duration()>;

// Returns the processor time of the calling thread. Any thread may read it while that one lives.
WorkClock WorkClockOfThisThread();

// Thread-safe.
class ServiceManager {
 public:
  // How much more time is asked for at once.
  static constexpr absl::Duration kExtension = absl::Seconds(90);

  // `address` is what NOTIFY_SOCKET holds: a path, "@" and an abstract name, or nothing if there is
  // no manager. `on_error` hears of each message that could not be sent, on any thread.
  ServiceManager(absl::string_view address, std::function<void(const absl::Status&)> on_error)
      : address_(address), on_error_(std::move(on_error)) {}

  // Runs `start`. Asks for more time at first, and after each `period` in which `clock` has moved:
  // a log of any length is read to its end, while a start that hangs on its disk times out.
  void ExtendTimeoutDuring(absl::FunctionRef<void()> start, const WorkClock& clock,
                           absl::Duration period = absl::Seconds(5)) const;

  void TellReady(absl::string_view endpoint) const;
  void TellStopping() const;

 private:
  void Tell(absl::string_view message) const;

  const std::string address_;
  const std::function<void(const absl::Status&)> on_error_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_DAEMON_SERVICE_MANAGER_H_
