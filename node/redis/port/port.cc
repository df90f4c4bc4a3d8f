#include "node/redis/port/port.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "node/redis/port/connection.h"
#include "node/threads/real_clock.h"
#include "node/threads/worker_pool.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::Duration kStrangerLookPeriod = absl::Seconds(1);
constexpr absl::Duration kQuietTime = absl::Milliseconds(100);
constexpr absl::Duration kDismissTimeMax = absl::Seconds(1);
// For the replies that are on their way when the node leaves.
constexpr absl::Duration kLastRepliesTime = absl::Seconds(3);

void RunOnPool(WorkerPool* pool, Then then) {
  // Shared, as it is also needed when the pool refuses the task.
  const auto shared = std::make_shared<Then>(std::move(then));
  const absl::Status status = pool->Submit([shared] { (*shared)(absl::OkStatus()); });
  if (!status.ok()) (*shared)(status);
}

}  // namespace

// What the port's thread owns. The public methods but Run are thread-safe.
class Port::Loop {
 public:
  Loop(const Port* port, const Node& node)
      : parts_{.shared = {.service = node.service,
                          .rules = &port->options_.rules,
                          .scripts = port->options_.runs_scripts ? &scripts_ : nullptr,
                          .users = [port] { return port->users(); },
                          .figures = [port] { return port->figures(); }},
               .gate = node.gate,
               .access_log = node.access_log,
               .post = std::bind_front(&EventLoop::Post, &events_),
               .run_on_script_thread = std::bind_front(RunOnPool, &script_threads_),
               .run_on_write_thread = std::bind_front(RunOnPool, &write_thread_)},
        connection_parts_{
            .port = &parts_,
            .loop = &events_,
            .security = node.security,
            .on_closed = [this](int64_t id) { events_.Post([this, id] { Forget(id); }); },
            .on_grown = [this] { ShedMemory(); }},
        stranger_timer_(events_.base(), kStrangerLookPeriod,
                        [this, time_max = node.handshake_time_max] {
                          for (auto& [id, connection] : connections_)
                            connection.AbortIfStranger(time_max);
                        }) {
    if (node.security != nullptr)
      connection_parts_.sessions = std::make_unique<TlsSessions>(node.security);
  }

  void Run() {
    events_.Run();
    NoteReadsNoMore();
  }

  void Take(int socket_fd) {
    events_.Post([this, socket_fd] {
      const int64_t id = ++accepted_count_;
      connections_.try_emplace(id, &connection_parts_, id, socket_fd);
      connection_count_ = connections_.size();
    });
  }

  void Dismiss() {
    events_.Post([this] {
      if (connections_.empty()) return events_.End();
      drain_timer_.emplace(events_.base(), kQuietTime,
                           [this, deadline = SteadyNow() + kDismissTimeMax] {
                             const bool is_late = SteadyNow() >= deadline;
                             for (auto& [id, connection] : connections_)
                               is_late ? connection.Drain() : connection.DrainIfQuiet();
                             if (is_late) NoteReadsNoMore();
                           });
      abort_timer_.emplace(events_.base(), kLastRepliesTime, [this] {
        for (auto& [id, connection] : connections_) connection.Abort();
      });
    });
    reads_no_more_.WaitForNotification();
  }

  PortFigures figures() const {
    return {.uptime = SteadyNow() - opened_at_,
            .connection_count = connection_count_,
            .accepted_count = accepted_count_,
            .command_count = parts_.command_count,
            .error_count = parts_.error_count};
  }

 private:
  void NoteReadsNoMore() {
    if (!reads_no_more_.HasBeenNotified()) reads_no_more_.Notify();
  }

  void Forget(int64_t id) {
    connections_.erase(id);
    connection_count_ = connections_.size();
    if (connections_.empty() && drain_timer_.has_value()) events_.End();
  }

  // Closes those that hold most, so that the others go on.
  void ShedMemory() {
    const auto holds_less = [](const auto& one, const auto& other) {
      return one.second.held_bytes() < other.second.held_bytes();
    };
    while (connection_parts_.held_bytes > parts_.gate->bytes_max()) {
      std::max_element(connections_.begin(), connections_.end(), holds_less)->second.Abort();
    }
  }

  const absl::Duration opened_at_ = SteadyNow();
  EventLoop events_;
  ScriptCache scripts_;
  PortParts parts_;
  ConnectionParts connection_parts_;
  std::map<int64_t, Connection> connections_;
  std::atomic<uint64_t> connection_count_ = 0;
  std::atomic<uint64_t> accepted_count_ = 0;
  absl::Notification reads_no_more_;
  Event stranger_timer_;
  absl::optional<Event> drain_timer_;
  absl::optional<Event> abort_timer_;
  WorkerPool script_threads_{{.thread_count = 2}};
  WorkerPool write_thread_{{.thread_count = 1}};
};

absl::StatusOr<std::unique_ptr<Port>> Port::Open(const PortOptions& options, const Node& node) {
  std::unique_ptr<Port> port(new Port(options));
  port->RefreshUsers();
  {
    absl::MutexLock lock(&port->mutex_);
    if (const absl::Status error = port->users_error_; !error.ok())
      return absl::Status(error.code(), absl::StrCat("--redis-users: ", error.message()));
  }
  SLIP_ASSIGN_OR_RETURN(const std::vector<SocketAddress> addresses, Resolve(options.listen));
  SLIP_ASSIGN_OR_RETURN(ListenSockets sockets, ListenSockets::Open(options.listen, addresses));
  port->options_.listen.port = sockets.port();
  port->loop_ = std::make_unique<Loop>(port.get(), node);
  port->thread_ = std::thread(&Loop::Run, port->loop_.get());
  port->acceptor_ = std::make_unique<ConnectionAcceptor>(std::move(sockets), node.connections);
  port->acceptor_->Start(std::bind_front(&Loop::Take, port->loop_.get()));
  return port;
}

Port::Port(PortOptions options) : options_(std::move(options)) {}

Port::~Port() { Stop(); }

void Port::Dismiss() {
  if (std::exchange(is_dismissed_, true)) return;
  acceptor_->Stop();
  loop_->Dismiss();
}

void Port::Stop() {
  if (!thread_.joinable()) return;
  Dismiss();
  thread_.join();
}

bool Port::RefreshUsers() {
  if (options_.users_path.empty()) return false;
  absl::StatusOr<Users> read = ReadUsers(options_.users_path);
  absl::MutexLock lock(&mutex_);
  is_users_error_repeated_ = !std::exchange(users_error_, read.status()).ok();
  if (!read.ok() || (users_ != nullptr && *users_ == *read)) return false;
  users_ = std::make_shared<const Users>(*std::move(read));
  return true;
}

std::string Port::users_problem() const {
  absl::MutexLock lock(&mutex_);
  return is_users_error_repeated_ ? std::string(users_error_.message()) : "";
}

PortFigures Port::figures() const {
  PortFigures figures = loop_->figures();
  figures.port = options_.listen.port;
  return figures;
}

std::shared_ptr<const Users> Port::users() const {
  absl::MutexLock lock(&mutex_);
  return users_;
}

}  // namespace slipstream::node::redis
