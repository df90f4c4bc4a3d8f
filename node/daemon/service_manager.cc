#include "node/daemon/service_manager.h"

#include <pthread.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <ctime>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "base/check.h"
#include "node/threads/steady_condition.h"

namespace slipstream::node {
namespace {

// A manager that is busy is waited for. One that reads nothing must not stop the daemon.
constexpr timeval kSendTimeout = {.tv_sec = 5, .tv_usec = 0};

absl::Status SendDatagram(const std::string& address, absl::string_view message) {
  const std::string where = absl::StrCat("NOTIFY_SOCKET=", address);
  sockaddr_un target = {.sun_family = AF_UNIX, .sun_path = {}};
  if (address.size() >= sizeof(target.sun_path)) return absl::ErrnoToStatus(ENAMETOOLONG, where);
  address.copy(target.sun_path, address.size());
  if (address.front() == '@') target.sun_path[0] = '\0';

  const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return absl::ErrnoToStatus(errno, where);
  const bool is_sent =
      setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &kSendTimeout, sizeof(kSendTimeout)) == 0 &&
      sendto(fd, message.data(), message.size(), MSG_NOSIGNAL,
             reinterpret_cast<const sockaddr*>(&target),
             offsetof(sockaddr_un, sun_path) + address.size()) >= 0;
  absl::Status status = is_sent ? absl::OkStatus() : absl::ErrnoToStatus(errno, where);
  close(fd);
  return status;
}

}  // namespace

WorkClock WorkClockOfThisThread() {
  clockid_t id = 0;
  SLIP_CHECK(pthread_getcpuclockid(pthread_self(), &id) == 0);
  return [id] {
    timespec time = {};
    SLIP_CHECK(clock_gettime(id, &time) == 0);
    return absl::DurationFromTimespec(time);
  };
}

void ServiceManager::ExtendTimeoutDuring(absl::FunctionRef<void()> start, const WorkClock& clock,
                                         absl::Duration period) const {
  if (address_.empty()) return start();
  absl::Mutex mutex;
  SteadyCondition changed;
  bool has_ended = false;
  const auto ends_within_period = [&] {
    const absl::MutexLock lock(&mutex);
    return changed.Await(&mutex, absl::Condition(&has_ended), period);
  };
  std::thread asker([&] {
    absl::Duration worked_before = -absl::InfiniteDuration();
    do {
      const absl::Duration worked = clock();
      if (worked > worked_before) {
        Tell(absl::StrCat("EXTEND_TIMEOUT_USEC=", absl::ToInt64Microseconds(kExtension),
                          "\nSTATUS=Reading the log"));
      }
      worked_before = worked;
    } while (!ends_within_period());
  });
  start();
  {
    const absl::MutexLock lock(&mutex);
    has_ended = true;
    changed.Notify();
  }
  asker.join();
}

void ServiceManager::TellReady(absl::string_view endpoint) const {
  Tell(absl::StrCat("READY=1\nSTATUS=Listening on ", endpoint));
}

void ServiceManager::TellStopping() const { Tell("STOPPING=1\nSTATUS="); }

void ServiceManager::Tell(absl::string_view message) const {
  if (address_.empty()) return;
  if (const absl::Status status = SendDatagram(address_, message); !status.ok()) on_error_(status);
}

}  // namespace slipstream::node
