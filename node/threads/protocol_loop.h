// ProtocolLoop: the thread that owns a replica's protocol path. It wakes when a tick is due, when a
// reply has come and when writes wait to be pushed; it sends each call when the records it speaks
// of are durable. PeerTransport is what it sends them through. The thread never waits for the
// disk: each lane of tasks has a worker.
#ifndef SLIPSTREAM_NODE_THREADS_PROTOCOL_LOOP_H_
#define SLIPSTREAM_NODE_THREADS_PROTOCOL_LOOP_H_

#include <atomic>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "absl/types/optional.h"
#include "gossip/contact.h"
#include "node/messages/peer_messages.h"
#include "node/replica/replica.h"
#include "node/replica/replica_types.h"
#include "node/threads/commit_queue.h"
#include "node/threads/real_clock.h"
#include "node/threads/steady_condition.h"
#include "node/threads/worker_pool.h"

namespace slipstream::node {

// Carries requests to peers. Thread-safe.
class PeerTransport {
 public:
  using Reply = absl::AnyInvocable<void(absl::StatusOr<PeerResponse>, const WireBytes&)>;

  virtual ~PeerTransport() = default;
  // Sends the call's request with its scope, and runs `reply` once, on any thread: with the
  // response; DEADLINE_EXCEEDED after its timeout; UNAVAILABLE at once if its endpoint cannot be
  // reached, or is no contact's; or the peer's error. Any request but a ForwardRequest may arrive
  // twice.
  virtual void Call(PeerCall call, Reply reply) = 0;
  // Says who may be called from now on. Calls under way to others are cancelled.
  virtual void SetContacts(const std::vector<gossip::Contact>& contacts) = 0;
  // Of all calls that have ended.
  virtual WireBytes bytes() const = 0;
};

// Thread-safe.
class ProtocolLoop {
 public:
  // Starts the thread. All three must outlive the loop, and `commits` and `transport` must have run
  // all their callbacks before the loop is destroyed.
  ProtocolLoop(Replica* replica, CommitQueue* commits, PeerTransport* transport);
  ~ProtocolLoop() { Stop(); }
  ProtocolLoop(const ProtocolLoop&) = delete;
  ProtocolLoop& operator=(const ProtocolLoop&) = delete;

  // Looks soon at what the replica has to send. Cheap when it has been asked to already.
  void Wake() ABSL_LOCKS_EXCLUDED(mutex_);

  // Gives the replica other peers, between two rounds. Returns when the transport has the contacts
  // that follow from them, or the loop has stopped.
  void SetPeers(std::vector<std::string> endpoints) ABSL_LOCKS_EXCLUDED(mutex_);

  // Ends the threads; replies that come later are dropped. May be called again.
  void Stop() ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  struct Reply {
    CallId call_id = 0;
    absl::StatusOr<PeerResponse> response;
    WireBytes bytes;
    bool is_of_push = false;
  };

  void Run() ABSL_LOCKS_EXCLUDED(mutex_);
  // Lets SetPeers return.
  void NotePeersTaken() ABSL_LOCKS_EXCLUDED(mutex_);
  // Lets `call` be sent when what it speaks of is durable.
  void Release(PeerCall call) ABSL_LOCKS_EXCLUDED(mutex_);
  void Send(PeerCall call);
  void Submit(Task task) ABSL_LOCKS_EXCLUDED(mutex_);
  void AddReply(Reply reply) ABSL_LOCKS_EXCLUDED(mutex_);

  bool HasWork() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
    return stopping_ || woken_ || !replies_.empty() || !released_.empty() || !ended_tasks_.empty();
  }
  bool HasTakenPeers() const ABSL_SHARED_LOCKS_REQUIRED(mutex_) {
    return stopping_ || !next_peers_.has_value();
  }

  Replica* const replica_;
  CommitQueue* const commits_;
  PeerTransport* const transport_;
  ForwardClock clock_;          // Of the thread.
  size_t open_push_count_ = 0;  // Of the thread: pushes whose replies it has not taken.
  std::atomic<bool> wake_requested_ = false;  // Spares Wake the lock.

  absl::Mutex mutex_;
  SteadyCondition changed_;  // Of what HasWork looks at.
  bool woken_ ABSL_GUARDED_BY(mutex_) = false;
  bool awaits_pushes_ ABSL_GUARDED_BY(mutex_) = true;  // As of the last Outbox.
  bool stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::vector<Reply> replies_ ABSL_GUARDED_BY(mutex_);
  std::vector<PeerCall> released_ ABSL_GUARDED_BY(mutex_);
  std::vector<CallId> ended_tasks_ ABSL_GUARDED_BY(mutex_);
  absl::optional<std::vector<std::string>> next_peers_ ABSL_GUARDED_BY(mutex_);
  // Each conversation has one task at a time, so the queues need no bound.
  static constexpr WorkerPoolOptions kLane = {.thread_count = 1, .queued_tasks_max = SIZE_MAX};
  WorkerPool repair_lane_{kLane};
  WorkerPool window_lane_{kLane};
  std::thread thread_;  // Made by the constructor, joined by Stop.
};

}  // namespace slipstream::node

#endif  // SLIPSTREAM_NODE_THREADS_PROTOCOL_LOOP_H_
