#include "node/redis/port/port.h"

#include <sys/resource.h>
#include <unistd.h>

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "absl/types/optional.h"
#include "base/status_macros.h"
#include "node/redis/port/connection.h"
#include "node/threads/heap_trimmer.h"
#include "node/threads/real_clock.h"
#include "node/threads/worker_pool.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::Duration kStrangerLookPeriod = absl::Seconds(1);
constexpr absl::Duration kStandingLookPeriod = absl::Milliseconds(500);
constexpr absl::Duration kQuietTime = absl::Milliseconds(100);
constexpr absl::Duration kDismissTimeMax = absl::Seconds(1);
// For the replies that are on their way when the node leaves.
constexpr absl::Duration kLastRepliesTime = absl::Seconds(3);
constexpr absl::Duration kHandOverTimeMax = absl::Seconds(2);

// They leave half of the cores to the open connections. Each connection has one task at most, so
// the limit on connections bounds the queue.
WorkerPoolOptions HandshakeThreads() {
  return {.thread_count = std::clamp(std::thread::hardware_concurrency() / 2, 1u, 8u),
          .queued_tasks_max = SIZE_MAX};
}

void RunOnPool(WorkerPool* pool, Then then) {
  // Shared, as it is also needed when the pool refuses the task.
  const auto shared = std::make_shared<Then>(std::move(then));
  const absl::Status status = pool->Submit([shared] { (*shared)(absl::OkStatus()); });
  if (!status.ok()) (*shared)(status);
}

}  // namespace

// What the port's thread owns. The public methods but Run and HandOver are thread-safe.
class Port::Loop {
 public:
  Loop(const Port* port, const Node& node)
      : parts_{.shared = {
                   .service = node.service,
                   .rules = &port->options_.rules,
                   .scripts = port->options_.runs_scripts ? &scripts_ : nullptr,
                   .users = [port] { return port->users(); },
                   .process = [this, port] { return DescribeProcess(port->options_.listen.port); }},
               .gate = node.gate,
               .access_log = node.access_log,
               .post = std::bind_front(&EventLoop::Post, &events_),
               .run_on_script_thread = std::bind_front(RunOnPool, &script_threads_),
               .run_on_write_thread = std::bind_front(RunOnPool, &write_thread_),
               .standing = {.steady_now = SteadyNow}},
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
                        }),
        standing_timer_(events_.base(), kStandingLookPeriod, [this] { WhyToYield(); }) {
    if (node.security == nullptr) return;
    connection_parts_.sessions = std::make_unique<TlsSessions>(node.security);
    connection_parts_.run_on_handshake_thread =
        std::bind_front(RunOnPool, &handshake_threads_.emplace(HandshakeThreads()));
    parts_.standing.check_certificate = [security = node.security](absl::Time now) {
      return security->credentials()->CheckOwn(now);
    };
  }

  void Run() {
    events_.Run();
    NoteReadsNoMore();
  }

  // After Run. The clients go on at another node, which must have what they wrote last. Returns
  // whether that is so.
  bool HandOver() {
    const Service& service = *shared().service;
    if (parts_.last_written.hlc == 0 || !service.replica->has_peers()) return true;
    absl::Status spread;
    absl::Notification ended;
    service.Await({.token = {parts_.last_written},
                   .timeout = kHandOverTimeMax,
                   .needs_all_present = true,
                   .done = [&](const absl::Status& status, auto) {
                     spread = status;
                     ended.Notify();
                   }});
    ended.WaitForNotification();
    const auto has_them = [this](const MemberState& member) {
      return !member.self && (member.reachable ||
                              member.last_agreed_at > base::TimeFromHlc(parts_.last_written.hlc));
    };
    return spread.ok() && absl::c_any_of(service.replica->view()->members, has_them);
  }

  absl::string_view WhyToYield() {
    return parts_.standing.WhyToYield(*shared().service, shared().Now());
  }

  void Take(Connection::Transport transport, int socket_fd) {
    events_.Post([this, transport, socket_fd] {
      const int64_t id = ++shared().counts.accepted_count;
      connections_.try_emplace(id, &connection_parts_, id, socket_fd, transport);
      shared().counts.connection_count = connections_.size();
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

  const Shared& shared() const { return parts_.shared; }

 private:
  ProcessFigures DescribeProcess(uint16_t port) const {
    rusage usage = {};
    SLIP_CHECK(getrusage(RUSAGE_SELF, &usage) == 0);
    return {.id = getpid(),
            .port = port,
            .uptime = SteadyNow() - opened_at_,
            .user_time = absl::DurationFromTimeval(usage.ru_utime),
            .system_time = absl::DurationFromTimeval(usage.ru_stime),
            .resident_bytes = OwnMemoryBytes()};
  }

  void NoteReadsNoMore() {
    if (!reads_no_more_.HasBeenNotified()) reads_no_more_.Notify();
  }

  void Forget(int64_t id) {
    connections_.erase(id);
    shared().counts.connection_count = connections_.size();
    if (connections_.empty() && drain_timer_.has_value()) events_.End();
  }

  // Closes those that hold most, so that the others go on.
  void ShedMemory() {
    const auto holds_less = [](const auto& one, const auto& other) {
      return one.second.held_bytes() < other.second.held_bytes();
    };
    while (connection_parts_.held_bytes > parts_.gate->bytes_max()) {
      std::max_element(connections_.begin(), connections_.end(), holds_less)->second.Abort();
      shared().notices.Add(
          "The Redis port has closed a connection, as unread replies and waiting requests took "
          "over --call-bytes-max",
          shared().Now());
    }
  }

  const absl::Duration opened_at_ = SteadyNow();
  EventLoop events_;
  ScriptCache scripts_;
  PortParts parts_;
  ConnectionParts connection_parts_;
  std::map<int64_t, Connection> connections_;
  absl::Notification reads_no_more_;
  Event stranger_timer_;
  Event standing_timer_;
  absl::optional<Event> drain_timer_;
  absl::optional<Event> abort_timer_;
  WorkerPool script_threads_{{.thread_count = 2}};
  WorkerPool write_thread_{{.thread_count = 1}};
  absl::optional<WorkerPool> handshake_threads_;
};

absl::StatusOr<std::unique_ptr<Port>> Port::Open(const PortOptions& options, const Node& node) {
  std::unique_ptr<Port> port(new Port(options));
  port->RefreshUsers();
  {
    absl::MutexLock lock(&port->mutex_);
    if (const absl::Status error = port->users_error_; !error.ok())
      return absl::Status(error.code(), absl::StrCat("--redis-users: ", error.message()));
  }
  SLIP_RETURN_IF_ERROR(port->Listen(port->options_.listen, node.connections));
  if (options.plain_listen.has_value())
    SLIP_RETURN_IF_ERROR(port->Listen(*port->options_.plain_listen, node.connections));
  port->loop_ = std::make_unique<Loop>(port.get(), node);
  port->thread_ = std::thread(&Loop::Run, port->loop_.get());
  for (const auto& acceptor : port->acceptors_) {
    const bool has_tls = node.security != nullptr && acceptor == port->acceptors_.front();
    acceptor->Start(
        std::bind_front(&Loop::Take, port->loop_.get(),
                        has_tls ? Connection::Transport::kTls : Connection::Transport::kPlain));
  }
  return port;
}

Port::Port(PortOptions options) : options_(std::move(options)) {}

Port::~Port() { Stop(); }

void Port::Dismiss() {
  if (std::exchange(is_dismissed_, true)) return;
  for (const auto& acceptor : acceptors_) acceptor->Stop();
  loop_->Dismiss();
}

void Port::Stop() {
  if (!thread_.joinable()) return;
  Dismiss();
  thread_.join();
  keeps_last_writes_ = !loop_->HandOver();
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

const PortCounts& Port::counts() const { return loop_->shared().counts; }

std::vector<Notice> Port::notices() const {
  return loop_->shared().notices.List(loop_->shared().Now());
}

absl::string_view Port::WhyToYield() const { return loop_->WhyToYield(); }

void Port::SetDescriptorCountMax(int count) {
  for (const auto& acceptor : acceptors_) acceptor->SetDescriptorCountMax(count);
}

absl::Status Port::Listen(Endpoint& endpoint, const ConnectionOptions& connections) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<SocketAddress> addresses, Resolve(endpoint));
  SLIP_ASSIGN_OR_RETURN(ListenSockets sockets, ListenSockets::Open(endpoint, addresses));
  endpoint.port = sockets.port();
  acceptors_.push_back(std::make_unique<ConnectionAcceptor>(std::move(sockets), connections));
  return absl::OkStatus();
}

std::shared_ptr<const Users> Port::users() const {
  absl::MutexLock lock(&mutex_);
  return users_;
}

}  // namespace slipstream::node::redis
