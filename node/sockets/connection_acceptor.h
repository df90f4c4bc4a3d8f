// ConnectionAcceptor: the thread that takes clients' connections, for gRPC.
//
// gRPC's own listener stops for good once the process has no descriptor left for a connection. This
// one keeps descriptors free for the log's files and for peers, refuses the connections beyond, and
// takes new ones again as soon as others have gone.
#ifndef SLIPSTREAM_NODE_SOCKETS_CONNECTION_ACCEPTOR_H_
#define SLIPSTREAM_NODE_SOCKETS_CONNECTION_ACCEPTOR_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "node/sockets/listen_sockets.h"

namespace slipstream::node {

// What the operator should know of.
struct ConnectionEvent {
  enum class Kind {
    kRefusing,     // The first connection for which there is no room.
    kTakingAgain,  // There is room again.
  };
  Kind kind;
  std::string message;  // For people, with numbers.
};

struct ConnectionOptions {
  // Connections are taken while fewer descriptors than this are open, files and peers included. The
  // process may allow less: then DescriptorsForConnections. An idle connection takes 17 KiB.
  int descriptor_count_max = 10'000;
  // Refusals that follow each other faster than this are one event.
  absl::Duration calm_period = absl::Seconds(10);
  // Told from the thread; may be empty. Must not block.
  std::function<void(const ConnectionEvent&)> on_event;
};

// Lets the process open as many files as the system allows it; by default it is content with a
// part. For the start of a program.
void RaiseDescriptorLimit();

// Returns how many of the `limit` descriptors that a process may have connections can take up: a
// quarter, 1,024 at most, is kept for the log's files and for peers.
int DescriptorsForConnections(uint64_t limit);

// Thread-safe but for Start, Pause and Stop.
class ConnectionAcceptor {
 public:
  // Is handed a connection, which is non-blocking, and has to close it.
  using Take = absl::AnyInvocable<void(int connection_fd)>;

  ConnectionAcceptor(ListenSockets sockets, const ConnectionOptions& options);
  ~ConnectionAcceptor();
  ConnectionAcceptor(const ConnectionAcceptor&) = delete;
  ConnectionAcceptor& operator=(const ConnectionAcceptor&) = delete;

  // Starts the thread, which calls `take`.
  void Start(Take take);
  // Ends it. New connections then wait in the system's queue.
  void Pause();
  // Also stops listening. May be called again, and without Start.
  void Stop();

  // For new connections, as ConnectionOptions::descriptor_count_max.
  void SetDescriptorCountMax(int count);

  // Lets connections from `host`, as HostOf writes it, take an eighth of the descriptors that are
  // kept free. Nothing else is known of a connection when it comes, and a peer has to get in
  // however many strangers wait at the door. The last 256 hosts count.
  void KeepRoomFor(const std::string& host) ABSL_LOCKS_EXCLUDED(mutex_);

  struct Use {
    size_t open_count = 0;  // Connections that are open.
    size_t room_count = 0;  // How many more would be taken.
  };
  Use CountConnections() const;

  // Makes the writes fail on each connection whose send buffer is full, and on each other one once
  // its client has taken nothing for `stall_max`. What the buffers hold is still sent.
  void CutStalled(absl::Duration stall_max) const;

 private:
  // Since the first connection that could not be taken, until there is room again.
  struct Shortage {
    uint64_t refused_count = 0;
    absl::Duration last_at;  // By the steady clock.
  };

  // Calls `visit` with each connection, and returns for how many more there is room.
  size_t VisitConnections(absl::FunctionRef<void(int connection_fd)> visit) const;
  void Run();
  // Accepts what waits at `listen_fd`, or a part of it. Returns the error of a system that has no
  // descriptor or no memory for a connection now; else 0.
  int AcceptFrom(int listen_fd);
  bool HasRoomFor(int connection_fd) const ABSL_LOCKS_EXCLUDED(mutex_);
  void Refuse(int connection_fd);
  // Notes that a connection could not be taken; the first time, tells the operator `why`.
  void NoteShortage(absl::FunctionRef<std::string()> why);
  void EndShortageIfOver();
  std::string WhyFull() const;

  const ConnectionOptions options_;
  const uint64_t descriptor_limit_;  // The process's.
  std::atomic<int> descriptor_count_max_;
  const uint16_t port_;     // 0 if there is none.
  const std::string path_;  // As in ListenSockets.
  const int stop_fd_;
  absl::optional<ListenSockets> sockets_;  // None: stopped.
  std::thread thread_;                     // Made by Start, joined by Pause.
  mutable absl::Mutex mutex_;
  std::deque<std::string> expected_hosts_ ABSL_GUARDED_BY(mutex_);
  // Of the thread alone.
  Take take_;
  absl::optional<Shortage> shortage_;
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_SOCKETS_CONNECTION_ACCEPTOR_H_
