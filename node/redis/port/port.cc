#include "node/redis/port/port.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <list>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "absl/types/optional.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "gossip/condition.h"
#include "node/redis/port/client_loop.h"
#include "node/redis/port/group_keeper.h"
#include "node/redis/port/own_standing.h"
#include "node/threads/heap_trimmer.h"
#include "node/threads/real_clock.h"
#include "node/threads/worker_pool.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::Duration kDismissTimeMax = absl::Seconds(1);
constexpr absl::Duration kHandOverTimeMax = absl::Seconds(2);
// So that one slow script does not hold up all others.
constexpr size_t kScriptThreadsMin = 2;

void RunOnPool(WorkerPool* pool, Then then) {
  // Shared, as it is also needed when the pool refuses the task.
  const auto shared = std::make_shared<Then>(std::move(then));
  const absl::Status status = pool->Submit([shared] { (*shared)(absl::OkStatus()); });
  if (!status.ok()) (*shared)(status);
}

}  // namespace

// The threads of a port, and what they share. Thread-safe, but for Join.
class Port::Threads {
 public:
  Threads(const Port* port, const Node& node)
      : parts_{.shared = {
                   .service = node.service,
                   .rules = &port->options_.rules,
                   .scripts = port->options_.runs_scripts ? &scripts_ : nullptr,
                   .users = [port] { return port->users(); },
                   .process = [this, port] { return DescribeProcess(port->options_.listen.port); },
                   .standings = [news = node.group_news] { return news->List(Uptime()); }},
               .gate = node.gate,
               .access_log = node.access_log,
               .run_on_script_thread = std::bind_front(RunOnPool, &script_threads_),
               .run_on_write_thread = std::bind_front(RunOnPool, &write_threads_),
               .standing = {.is_in_group = !port->options_.group.empty()}},
        script_threads_({.thread_count = std::max(port->options_.loop_count, kScriptThreadsMin)}),
        write_threads_({.thread_count = port->options_.loop_count}) {
    const size_t loop_count = port->options_.loop_count;
    ClientLoop::Options options{.port = &parts_,
                                .memory = &memory_,
                                .security = node.security,
                                .handshake_time_max = node.handshake_time_max};
    if (node.security != nullptr) {
      // Each connection has one task at most, so the limit on connections bounds the queue.
      handshake_threads_.emplace(
          WorkerPoolOptions{.thread_count = loop_count, .queued_tasks_max = SIZE_MAX});
      options.run_on_handshake_thread = std::bind_front(RunOnPool, &*handshake_threads_);
      parts_.standing.check_certificate = [security = node.security](absl::Time now) {
        return security->credentials()->CheckOwn(now);
      };
    }
    if (parts_.standing.is_in_group) JoinGroup(port, node);
    while (loops_.size() < loop_count) loops_.emplace_back(options);
    node.group_news->set_listener([this] { keeper_.Wake(); });
    keeper_.Start(parts_.shared.group, node.group_news, [this](const auto& visit) {
      for (ClientLoop& loop : loops_) loop.ForEach(visit);
    });
  }

  void Resign() { keeper_.Resign(); }

  void Take(Connection::Transport transport, int socket_fd) {
    const auto has_fewer = [](const ClientLoop& one, const ClientLoop& other) {
      return one.connection_count() < other.connection_count();
    };
    absl::c_min_element(loops_, has_fewer)->Take(transport, socket_fd);
  }

  // Whether the node has no group, and a balancer may lead its clients to the active node of one.
  bool YieldsToGroup() const {
    return !group_.has_value() &&
           absl::c_any_of(shared().standings(), [](const gossip::GroupStanding& each) {
             return each.is_fresh() && each.is_active();
           });
  }

  void Dismiss(absl::Duration time_max) {
    for (ClientLoop& loop : loops_) loop.Dismiss(time_max);
    for (ClientLoop& loop : loops_) loop.AwaitLastRead();
  }

  void Join() {
    keeper_.Stop();
    for (ClientLoop& loop : loops_) loop.Join();
  }

  // After Join. The clients go on at another node, which must have what they wrote last. Returns
  // whether that is so.
  bool HandOver() {
    const Service& service = *shared().service;
    const base::Version last = parts_.last_written.version();
    if (last.hlc == 0 || !service.replica->has_peers()) return true;
    absl::Status spread;
    absl::Notification ended;
    service.Await({.token = {last},
                   .timeout = kHandOverTimeMax,
                   .needs_all_present = true,
                   .done = [&](const absl::Status& status, auto) {
                     spread = status;
                     ended.Notify();
                   }});
    ended.WaitForNotification();
    // Whoever is still in reach and stores writes has them. Any other must have said so.
    const auto was_awaited = [](const MemberState& member) {
      return !member.self && member.reachable &&
             gossip::CanRelieve(member.conditions, gossip::Duty::kVote);
    };
    return spread.ok() && (absl::c_any_of(service.replica->view()->members, was_awaited) ||
                           !service.replica->store().floors().IsUnconfirmed(last));
  }

  void Complete(gossip::Fitness& fitness) { parts_.standing.Complete(*shared().service, fitness); }

  const Shared& shared() const { return parts_.shared; }

 private:
  void JoinGroup(const Port* port, const Node& node) {
    const Service* const service = node.service;
    Group::Parts parts{
        .service = service,
        .news = node.group_news,
        .now = Uptime,
        .wake = [this] { keeper_.Wake(); },
        .find_conditions =
            [this, service] {
              return parts_.standing.FitnessAt(*service, service->host->Now()).conditions;
            },
        .describe =
            [port, service, listen_host = node.listen_host](gossip::GroupStanding& own) {
              own.host = AnnouncedHost(port->options_, listen_host, *service->replica->view());
              DescribeSettings(port->options_, port->users(), own);
            }};
    parts_.shared.group =
        &group_.emplace(port->options_.group, port->options_.down_after, std::move(parts));
  }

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

  const absl::Duration opened_at_ = SteadyNow();
  ScriptCache scripts_;
  PortParts parts_;
  GroupKeeper keeper_;
  absl::optional<Group> group_;
  ConnectionMemory memory_;
  std::list<ClientLoop> loops_;
  // They end first, as they post to the loops.
  WorkerPool script_threads_;
  WorkerPool write_threads_;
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
  port->threads_ = std::make_unique<Threads>(port.get(), node);
  for (const auto& acceptor : port->acceptors_) {
    const bool has_tls = node.security != nullptr && acceptor == port->acceptors_.front();
    acceptor->Start(
        std::bind_front(&Threads::Take, port->threads_.get(),
                        has_tls ? Connection::Transport::kTls : Connection::Transport::kPlain));
  }
  return port;
}

Port::Port(PortOptions options) : options_(std::move(options)) {}

Port::~Port() { Stop(); }

void Port::Dismiss() {
  if (std::exchange(is_dismissed_, true)) return;
  threads_->Resign();
  const bool yields = threads_->YieldsToGroup();
  for (const auto& acceptor : acceptors_) yields ? acceptor->Pause() : acceptor->Stop();
  threads_->Dismiss(yields ? absl::ZeroDuration() : kDismissTimeMax);
}

void Port::Stop() {
  if (threads_ == nullptr || std::exchange(is_stopped_, true)) return;
  Dismiss();
  threads_->Join();
  keeps_last_writes_ = !threads_->HandOver();
  for (const auto& acceptor : acceptors_) acceptor->Stop();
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

const PortCounts& Port::counts() const { return threads_->shared().counts; }

Group* Port::group() const { return threads_->shared().group; }

absl::optional<Notice> Port::shared_collection() const {
  constexpr size_t kShownBytesMax = 200;
  absl::optional<Notice> notice =
      threads_->shared().notices.FindSharedCollection(threads_->shared().Now());
  if (!notice.has_value()) return notice;
  notice->text = absl::StrCat(
      "Another node writes the collection \"",
      absl::CHexEscape(notice->text.substr(0, kShownBytesMax)),
      "\" too, which loses elements; give both sites one --redis-group, or keys of their own");
  return notice;
}

std::vector<Notice> Port::notices() const {
  std::vector<Notice> notices = threads_->shared().notices.List(threads_->shared().Now());
  const auto rivalry = group() == nullptr ? absl::nullopt : group()->rivalry();
  if (!rivalry.has_value() || Uptime() - rivalry->ended_at > Notices::kLifetime) return notices;
  notices.push_back(
      {absl::StrCat("This node and ", rivalry->name, " were both active in the group ",
                    group()->name(), " for ",
                    absl::FormatDuration(absl::Ceil(rivalry->duration, absl::Seconds(1))),
                    "; where both have written a key, the later write counts"),
       rivalry->count, Uptime() - rivalry->ended_at});
  return notices;
}

void Port::Complete(gossip::Fitness& fitness) const { threads_->Complete(fitness); }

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
