#include "node/redis/port/client_loop.h"

#include <memory>
#include <utility>

#include "node/threads/real_clock.h"
#include "storage/io/shared_thread.h"

namespace slipstream::node::redis {
namespace {

constexpr absl::Duration kStrangerLookPeriod = absl::Seconds(1);
constexpr absl::Duration kQuietTime = absl::Milliseconds(100);
// For the replies that are on their way when the node leaves.
constexpr absl::Duration kLastRepliesTime = absl::Seconds(3);

}  // namespace

ClientLoop::ClientLoop(const Options& options)
    : port_(*options.port),
      memory_(*options.memory),
      parts_{.port = options.port,
             .events = events_.base(),
             .post = std::bind_front(&EventLoop::Post, &events_),
             .security = options.security,
             .run_on_handshake_thread = options.run_on_handshake_thread,
             .on_closed = [this](int64_t id) { events_.Post([this, id] { Forget(id); }); },
             .on_held = std::bind_front(&ClientLoop::NoteHeld, this)},
      stranger_timer_(events_.base(), kStrangerLookPeriod,
                      [this, time_max = options.handshake_time_max] {
                        for (auto& [id, connection] : connections_)
                          connection.AbortIfStranger(time_max);
                      }) {
  if (options.security != nullptr)
    parts_.sessions = std::make_unique<TlsSessions>(options.security);
  thread_ = std::thread(&ClientLoop::Run, this);
}

void ClientLoop::Take(Connection::Transport transport, int socket_fd) {
  const int64_t id = ++port_.shared.counts.accepted_count;
  ++port_.shared.counts.connection_count;
  ++connection_count_;
  memory_.Add(id, [this, id] { Evict(id); });
  events_.Post([this, id, transport, socket_fd] {
    connections_.try_emplace(id, &parts_, id, socket_fd, transport);
  });
}

void ClientLoop::ForEach(std::function<void(Connection&)> visit) {
  events_.Post([this, visit = std::move(visit)] {
    for (auto& [id, connection] : connections_) visit(connection);
  });
}

void ClientLoop::Dismiss(absl::Duration time_max) {
  events_.Post([this, time_max] {
    if (connections_.empty()) return events_.End();
    drain_timer_.emplace(events_.base(), kQuietTime, [this, deadline = SteadyNow() + time_max] {
      const bool is_late = SteadyNow() >= deadline;
      for (auto& [id, connection] : connections_)
        is_late ? connection.Drain() : connection.DrainIfQuiet();
      if (is_late) NoteReadsNoMore();
    });
    abort_timer_.emplace(events_.base(), kLastRepliesTime, [this] {
      for (auto& [id, connection] : connections_) connection.Abort();
    });
  });
}

void ClientLoop::Evict(int64_t id) {
  port_.shared.notices.Add(
      "The Redis port has closed a connection, as unread replies and waiting requests took "
      "over --call-bytes-max",
      port_.shared.Now());
  {
    absl::MutexLock lock(&mutex_);
    evicted_ids_.push_back(id);
  }
  events_.Post([this] { AbortEvicted(); });
}

void ClientLoop::Run() {
  const storage::SharedThread shared("the Redis port");
  events_.Run();
  NoteReadsNoMore();
}

void ClientLoop::NoteHeld(int64_t id, size_t bytes) {
  memory_.Set(id, bytes);
  memory_.ShedTo(port_.gate->bytes_max());
  // Thousands of connections may grow before a posted task has its turn.
  AbortEvicted();
}

void ClientLoop::AbortEvicted() {
  std::vector<int64_t> ids;
  {
    absl::MutexLock lock(&mutex_);
    ids.swap(evicted_ids_);
  }
  for (const int64_t id : ids) {
    if (const auto found = connections_.find(id); found != connections_.end())
      found->second.Abort();
  }
}

void ClientLoop::Forget(int64_t id) {
  memory_.Remove(id);
  --connection_count_;
  --port_.shared.counts.connection_count;
  connections_.erase(id);
  if (connections_.empty() && drain_timer_.has_value()) events_.End();
}

void ClientLoop::NoteReadsNoMore() {
  if (!reads_no_more_.HasBeenNotified()) reads_no_more_.Notify();
}

}  // namespace slipstream::node::redis
