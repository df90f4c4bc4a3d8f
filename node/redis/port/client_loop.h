// ClientLoop: one thread of the Redis port, and the connections that it serves until they end.
#ifndef SLIPSTREAM_NODE_REDIS_PORT_CLIENT_LOOP_H_
#define SLIPSTREAM_NODE_REDIS_PORT_CLIENT_LOOP_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/redis/port/connection.h"
#include "node/redis/port/connection_memory.h"
#include "node/redis/port/event_loop.h"

namespace slipstream::node::redis {

// Thread-safe, but for Join, which must come before the destructor.
class ClientLoop {
 public:
  // What they point to must outlive the loop.
  struct Options {
    PortParts* port = nullptr;
    ConnectionMemory* memory = nullptr;
    const TransportSecurity* security = nullptr;  // Null: no TLS.
    std::function<void(Then)> run_on_handshake_thread;
    absl::Duration handshake_time_max;
  };

  // Starts the thread.
  explicit ClientLoop(const Options& options);

  // Owns `socket_fd`. Not after Dismiss.
  void Take(Connection::Transport transport, int socket_fd);
  size_t connection_count() const { return connection_count_; }

  // Runs `visit` for each connection, on the loop's thread. Not after Dismiss.
  void ForEach(std::function<void(Connection&)> visit);

  // Begins to close the connections, as Port::Dismiss tells. A busy one is served for about
  // `time_max`. The thread ends with the last one.
  void Dismiss(absl::Duration time_max);
  void AwaitLastRead() const { reads_no_more_.WaitForNotification(); }
  void Join() { thread_.join(); }

 private:
  void Evict(int64_t id) ABSL_LOCKS_EXCLUDED(mutex_);

  // The others run on the loop's thread.
  void Run();
  void NoteHeld(int64_t id, size_t bytes);
  void AbortEvicted() ABSL_LOCKS_EXCLUDED(mutex_);
  void Forget(int64_t id);
  void NoteReadsNoMore();

  PortParts& port_;
  ConnectionMemory& memory_;
  std::atomic<size_t> connection_count_ = 0;
  absl::Notification reads_no_more_;
  absl::Mutex mutex_;
  std::vector<int64_t> evicted_ids_ ABSL_GUARDED_BY(mutex_);

  // These belong to the thread.
  EventLoop events_;
  ConnectionParts parts_;
  std::map<int64_t, Connection> connections_;
  Event stranger_timer_;
  absl::optional<Event> drain_timer_;
  absl::optional<Event> abort_timer_;

  std::thread thread_;
};

}  // namespace slipstream::node::redis

#endif  // SLIPSTREAM_NODE_REDIS_PORT_CLIENT_LOOP_H_
